using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A slot's first flashblock stalls until the next slot of the same installation is due.</summary>
[Trait("Category", "Simulation")]
public sealed class LateSlotScenarios
{
    private const ulong Late = 2;

    // In seconds of the next slot, which begins at 0.2, signs from 0.7, and shows its first flashblock at 1.2.
    private static readonly double[] Ends = [0.05, 0.4, 0.9, 1.4];

    private static readonly PipelineSetup Alone = new PipelineSetup().On(SimulatedTransport.Local);

    [Fact]
    public void In_one_process() => Run(Alone);

    [Fact]
    public void With_a_remote_signer() => Run(Alone with { HasKeysInProcess = static _ => false });

    [Fact]
    public void On_a_resting_chain() =>
        Run(Alone with { Options = Alone.Options with { LongestRest = TimeSpan.FromHours(1) } });

    [Fact]
    public void With_certified_batches() => Run(Alone with { Batches = new BatchRules() });

    [Fact]
    public void With_an_external_builder() => Run(Alone with { HasBuilder = true });

    [Fact]
    public void On_two_silos_of_a_cluster() => Run(new PipelineSetup());

    [Fact]
    public void The_next_slot_waits_for_a_first_flashblock_that_is_late_on_its_way_to_the_other_silo() =>
        PipelineTest.Run(async p =>
        {
            (int late, int next, Hash256 sent) = await ShowUnheardAsync(p);
            await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(1.5));
            p.Lose = null;
            await p.UntilSlot(Late + 2, TimeSpan.FromSeconds(0.5));
            Assert.Empty(p.Events(late).OfType<ReplicaEvent.FlashblocksWithdrawn>());
            Assert.Contains(sent, HashesIn(p, next, Late));
            Assert.NotEmpty(HashesIn(p, next, Late + 1));
        });

    [Fact]
    public void The_next_slot_waits_for_a_first_flashblock_that_only_a_dead_silo_has_shown() =>
        PipelineTest.Run(async p =>
        {
            (int late, int next, Hash256 sent) = await ShowUnheardAsync(p);
            await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(0.5));
            p.Kill(late);
            p.Lose = null;
            await p.UntilSlot(Late + 2, TimeSpan.FromSeconds(0.5));
            Assert.Contains(sent, HashesIn(p, next, Late));
        });

    /// <summary>The late slot shows its first flashblock at its frame's end, and no other silo hears of it.</summary>
    private static async Task<(int Late, int Next, Hash256 Sent)> ShowUnheardAsync(SimulatedPipeline p)
    {
        DateTimeOffset until = p.Timetable.FrameStart(Late + 1) - TimeSpan.FromSeconds(0.2);
        p.SignsAfter = duty => duty == Duty.Flashblock(Late, 0, 0) && p.Now < until ? until - p.Now : TimeSpan.Zero;
        await p.UntilSlot(Late, p.Setup.Slot - p.Setup.Chunk - TimeSpan.FromSeconds(1.5));
        Hash256 sent = (await p.Submit(user: 0))!.Value;
        await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(-0.3));
        int late = p.Replicas.Keys.Single(silo => p.Node(silo).Proposes(Late));
        string name = p.Node(late).Name;
        p.Lose = message => (message.From == name) != (message.To == name)
            && (message.Stream is not null || message.Method == nameof(ISiloFeed.Take)
                || message.Interface is nameof(IChunkGrain) or nameof(ISlotGrain));
        await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(0.05));
        Assert.NotEmpty(p.Replica(late).FindFlashblocks(Late, 0).Cast<object>().Concat(p.Chunks(late, Late)));
        int next = p.Replicas.Keys.FirstOrDefault(silo => p.Node(silo).Proposes(Late + 1), late);
        UnsuitableSeedException.ThrowUnless(next != late && p.Chunks(next, Late).Count == 0);
        await p.Submit(user: 2, next);
        return (late, next, sent);
    }

    private static IEnumerable<Hash256> HashesIn(SimulatedPipeline p, int silo, ulong slot) =>
        p.Chunks(silo, slot).SelectMany(static block => block.Proposal!.Header.Transactions);

    private static void Run(PipelineSetup setup) =>
        Assert.All(Ends, end => PipelineTest.Run(p => StallAsync(p, TimeSpan.FromSeconds(end)), setup));

    private static async Task StallAsync(SimulatedPipeline p, TimeSpan end)
    {
        // What follows the first flashblock is slow too, so that the chunk stays open for a while.
        DateTimeOffset until = p.Timetable.FrameStart(Late + 1) + end;
        p.SignsAfter = duty => duty switch
        {
            { Kind: MessageKind.Flashblock, Slot: Late } => p.Now < until ? until - p.Now : TimeSpan.FromSeconds(1),
            _ when duty == Duty.Flashblock(Late + 1, 0, 0) => TimeSpan.FromSeconds(0.5),
            _ => TimeSpan.Zero,
        };
        await p.UntilSlot(Late, p.Setup.Slot - p.Setup.Chunk - TimeSpan.FromSeconds(1.5));
        Hash256 sent = (await p.Submit(user: 0))!.Value;

        // A list of the late slot may have the first, so the next slot needs one of its own to begin.
        await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(-0.1));
        await p.Submit(user: 2);
        await p.UntilSlot(Late + 1, TimeSpan.FromSeconds(0.3));
        UnsuitableSeedException.ThrowUnless(p.Setup.Silos == 1
            || !p.Replicas.Keys.Any(silo => p.Node(silo).Proposes(Late) && p.Node(silo).Proposes(Late + 1)));
        await p.UntilSlot(Late + 1, p.Setup.Slot / 2);
        Hash256 later = (await p.Submit(user: 1))!.Value;

        await p.UntilSlot(Late + 2, TimeSpan.FromSeconds(0.5));
        Assert.All(p.Replicas.Keys, silo =>
        {
            Assert.Empty(p.Events(silo).OfType<ReplicaEvent.FlashblocksWithdrawn>());

            // An ordered transaction that its slot has not reached is bundled again.
            Assert.DoesNotContain(p.Events(silo).OfType<ReplicaEvent.StatusChanged>(), static seen =>
                seen.Change.Broken is not (null or BreakReason.NotExecuted));
            Assert.Contains(sent, HashesIn(p, silo, Late).Concat(HashesIn(p, silo, Late + 1)));
            Assert.Contains(later, HashesIn(p, silo, Late + 1));
        });
        await p.UntilAllHave(Late + 1);
    }
}
