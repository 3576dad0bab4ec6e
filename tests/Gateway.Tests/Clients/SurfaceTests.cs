using Cloud.Testing;

namespace Cloud.Gateway.Tests.Clients;

/// <summary>Compares a running chain and the commands with <c>tests/clients/released.json</c>.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class SurfaceTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(12);

    [Fact]
    public async Task The_released_methods_routes_keys_and_options_exist()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new() { Plan = PreconfCloudOptions.Quick }, limit.Token);
        await ForeignClientTests.RunAsync("surface", cloud, limit.Token);
    }
}
