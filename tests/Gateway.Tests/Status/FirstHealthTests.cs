using System.Text.Json;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Gateway.Tests.Status;

/// <summary>The gateway's clock stands, so its first poll of the health checks never comes.</summary>
public sealed class FirstHealthTests
{
    [Theory]
    [InlineData("health")]
    [InlineData("overview")]
    public async Task A_node_that_has_just_started_is_not_called_well_before_it_is_checked(string resource)
    {
        await using TestChain chain = await TestChain.StartAsync(configure: static builder => builder.Services
            .AddSingleton<TimeProvider>(new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56)))
            .AddHealthChecks().AddCheck("disk", static () => HealthCheckResult.Unhealthy("it is full")));

        JsonElement answer = JsonElement.Parse(
            await chain.Http.GetStringAsync($"/api/v1/{resource}", TestContext.Current.CancellationToken));

        JsonElement health = resource == "health" ? answer : answer.GetProperty("health");
        Assert.Equal("unavailable", health.GetProperty("status").GetString());
        Assert.Contains("it is full", health.GetProperty("checks").GetRawText(), StringComparison.Ordinal);
    }
}
