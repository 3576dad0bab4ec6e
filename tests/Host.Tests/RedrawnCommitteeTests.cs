using Cloud.Host.Tests.Repair;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Journaling;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests;

[Trait("Category", "EndToEnd")]
public sealed class RedrawnCommitteeTests : IDisposable
{
    private const int EpochSlots = 16;

    private readonly string _folder = Directory.CreateTempSubdirectory("redrawn-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Time", "Driven")]
    public async Task The_chain_goes_on_with_the_committee_that_a_reorganisation_has_drawn_anew()
    {
        DevNetL1 l1 = new() { Habits = new L1Habits() };
        RollupPlan plan = PreconfCloudOptions.Quick with { Slot = TimeSpan.FromSeconds(6), EpochSlots = EpochSlots };
        await using RollupHost host = await RollupHost.StartAsync(
            new RollupHostOptions
            {
                DataFolder = _folder,
                Plan = DevNetL1.PlanWith(plan, l1.Habits),
                Payer = LocalL1.Rich,
                OwnL1 = l1,
                Listen = "http://127.0.0.1:0",
                LogLevel = LogLevel.Warning,
            },
            Cancel);
        RollupL1 rollup = host.Services.GetRequiredService<RollupL1>();

        // By now the node has had the time to use the first draw.
        await StoppedChain.UntilAsync(() => rollup.View?.SettledState(4).Committees.IsEmpty == false, host);
        WatcherView before = rollup.View!;
        int depth = Enumerable.Range(1, 11).First(blocks => before.SettledState((ulong)blocks).Committees.IsEmpty);
        await l1.Chain.ReorganiseAsync(depth, Cancel);
        await StoppedChain.UntilAsync(
            () => rollup.View?.State.Committees.GetValueOrDefault(0UL) is Committee drawn
                && drawn.Seed != before.State.Committees[0].Seed,
            host);

        await StoppedChain.UntilAsync(() => host.Replica.View.CheckpointedSlot is not null, host);
        Assert.InRange(host.Replica.View.CheckpointedSlot!.Value, 0UL, EpochSlots - 1UL);
    }

    /// <summary>A later committee can build on that checkpoint, and nobody could rule out an unknown one.</summary>
    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_repair_rules_out_what_a_former_committee_has_adopted_of_an_earlier_epoch()
    {
        await using PreconfCloud cloud = await Realistic.StartAsync(new() { Plan = Realistic.ShortPlan }, Cancel);
        await StoppedChain.UntilAsync(() => !cloud.Replica.View.Locks.IsEmpty, cloud);
        LockCertificate held = cloud.Replica.View.Locks[0];
        ViewId later = new(held.Checkpoint.Slot + Realistic.ShortPlan.EpochSlots, 0);

        // Signatures of another message fail the check as those of another committee do.
        Proposal adoption = Proposal.Of(later, null, [held.Checkpoint], isLast: true);
        NodeRecord.Agreed agreed = new(default, new(held.Context, IsCommit: true, adoption, held.Signers));
        WatcherView l1 = cloud.Services.GetRequiredService<RollupL1>().View!;

        Assert.Equal(
            [new NodeRecord.Voided(default, held.Checkpoint) { IsAdopted = true }],
            cloud.Services.GetRequiredService<RedrawnCommittees>().Revise(agreed, l1));
    }
}
