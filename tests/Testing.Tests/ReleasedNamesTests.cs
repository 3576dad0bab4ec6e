using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Gateway.Operators;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Following;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Withdrawals;
using Cloud.Silo.Clustering;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Cloud.Testing.Load;
using Microsoft.Extensions.Hosting;

namespace Cloud.Testing.Tests;

/// <summary>Programs outside use these names from these namespaces. What does not compile here does not compile there.</summary>
public sealed class ReleasedNamesTests
{
    [Fact]
    public void A_chain_is_set_up_and_loaded_by_the_names_that_were_released()
    {
        RollupPlan plan = PreconfCloudOptions.Quick with { ChainId = 5, Accounts = [new GenesisAccount(TestAccount.Of(0).Address, UInt256.One)] };
        PreconfCloudOptions options = new() { Plan = plan, WithL1Faults = true };
        Assert.Empty(options.Plan.Check());
        Func<PreconfCloud, (RollupDeployment Deployment, RollupNode Node, LocalL1? L1, L1FaultProxy? Faults)> parts = static cloud => (cloud.Deployment, cloud.Node, cloud.L1, cloud.L1Faults);
        Func<PreconfCloud, LoadRun> load = static cloud => new LoadRun(cloud, new LoadOptions { Rate = 5 });
        Assert.Equal([typeof(PreconfCloud), typeof(PreconfCloud)], [parts.Method.GetParameters()[^1].ParameterType, load.Method.GetParameters()[^1].ParameterType]);
    }

    [Fact]
    public void Released_members_keep_their_signatures_and_implementers_need_no_new_ones()
    {
        Assert.Equal(
            ["ExitAsync", "FindAsync", "RegisterAsync", "WithdrawAsync", "get_Payments"],
            typeof(IHostedValidators).GetMethods().Where(static method => method.IsAbstract)
                .Select(static method => method.Name).Order(StringComparer.Ordinal));
        Assert.NotNull(typeof(RollupL1).GetMethod("RunAsync", [typeof(CancellationToken)]));
        Assert.NotNull(typeof(OutputProposer).GetMethod("TickAsync", [typeof(Follower), typeof(CancellationToken)]));
        Assert.All(
            [typeof(L1Duties), typeof(ClusterStoreWatch)],
            static type => Assert.True(type.IsSubclassOf(typeof(BackgroundService))));
        Assert.NotNull(typeof(BlockStore).GetMethod("RemoveBefore", [typeof(ulong)]));
        Assert.NotNull(typeof(DiskChainStorage).GetMethod("Open", [typeof(string), typeof(WorldStateOptions)]));
        Assert.Equal(21_000UL, new TokenBridgeStep.Send(true, default, default, default, 21_000, "pays").GasLimit);
    }
}
