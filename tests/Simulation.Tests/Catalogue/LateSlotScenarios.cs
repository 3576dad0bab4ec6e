using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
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
            Assert.Contains(sent, HashesIn(silo, Late).Concat(HashesIn(silo, Late + 1)));
            Assert.Contains(later, HashesIn(silo, Late + 1));
        });
        await p.UntilAllHave(Late + 1);

        IEnumerable<Hash256> HashesIn(int silo, ulong slot) =>
            p.Chunks(silo, slot).SelectMany(static block => block.Proposal!.Header.Transactions);
    }
}
