using Cloud.Testing.Load;
using Cloud.Tests;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class LoadRunTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_load_that_begins_while_the_node_rejects_transactions_goes_on_when_it_accepts_them()
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(10));
        CancellationToken cancel = limit.Token;
        PreconfCloudOptions options = new() { Plan = Realistic.ShortPlan, Accounts = LoadOptions.FundedAccounts };
        await using PreconfCloud cloud = await PreconfCloud.StartAsync(options, cancel);
        await cloud.L1!.RunAsync(TimeSpan.Zero, cancel);
        while (cloud.Replica.RunAhead!.FindStop() is null)
        {
            await Task.Delay(Second, TimeProvider.System, cancel);
        }

        using LoadRun load = new(cloud, new LoadOptions { Duration = Second, Rate = 5, Senders = 2 });
        Task<LoadReport> running = load.RunAsync(null, cancel);
        await Task.Delay(Second * 3, TimeProvider.System, cancel);
        Assert.True(cloud.Replica.RunAhead.Rejected > 0);
        await cloud.L1.RunAsync(Second, cancel);

        Assert.True((await running).Submitted > 0);
    }
}
