using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests.Health;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class EndpointAlarmTests
{
    [Fact]
    public async Task Health_names_an_L1_endpoint_with_its_fault_for_as_long_as_it_fails()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(3));
        CancellationToken token = limit.Token;
        await using PreconfCloud cloud = await Realistic.StartAsync(new() { WithL1Faults = true }, token);
        using HttpClient http = new() { BaseAddress = cloud.Address };

        cloud.L1Faults!.IsUnavailable = true;
        string health = await UntilAsync(isNamed: true);
        Assert.Contains(
            $"{cloud.L1Faults.Address.Authority} cannot be reached: HTTP status 503", health, StringComparison.Ordinal);

        cloud.L1Faults.IsUnavailable = false;
        await UntilAsync(isNamed: false);

        async Task<string> UntilAsync(bool isNamed)
        {
            while (true)
            {
                using HttpResponseMessage ready = await http.GetAsync("/health/ready", token);
                string text = await ready.Content.ReadAsStringAsync(token);
                if (text.Contains("l1-endpoint-failing", StringComparison.Ordinal) == isNamed)
                {
                    return text;
                }

                await Task.Delay(TimeSpan.FromMilliseconds(200), token);
            }
        }
    }
}
