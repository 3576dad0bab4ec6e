using Cloud.Deployment.Provisioning;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

[Trait("Category", "EndToEnd")]
public sealed class InterruptedDeploymentTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("interrupted-deployment-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task A_node_that_is_killed_while_it_deploys_resumes_and_pays_for_no_step_twice()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;

        // It mines transactions at once and makes no other blocks, so that the last step waits for genesis.
        await using AnvilProcess l1 = await AnvilProcess.StartAsync([], cancel);
        string[] arguments = ["--l1", l1.Address.ToString()];
        RollupPlan plan = RollupPlan.On(RollupPlan.EthereumSlot);
        int steps = (await DeploymentQuote.ReadAsync(l1.Client, plan, _data, cancel)).Steps.Length;
        using (HostProcess killed = new(_data, SiloPorts.FindFree(), arguments))
        {
            await killed.SaidAsync("== deploying InboxModule");
            killed.KillNow();
        }

        using HostProcess host = new(_data, SiloPorts.FindFree(), arguments);
        await host.SaidAsync("== resuming the deployment");
        await host.SaidAsync("== drawing the first committees");
        ulong sent = await l1.Client.GetNonceAsync(LocalL1.Rich.Address, BlockTag.Latest, cancel);
        Assert.Equal(steps - 1, (int)sent);
    }
}
