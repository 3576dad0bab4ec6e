using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A member whose node commits as usual also signs a skip. Installation 4 is a follower.</summary>
[Trait("Category", "Simulation")]
public sealed class SkippedCommitScenarios
{
    private const ulong Slot = 3;

    [Theory]
    [InlineData(4, false, false, true)]
    [InlineData(4, true, false, true)]
    [InlineData(4, false, true, false)]
    [InlineData(3, false, false, true, Traits = ["Contract", "3"])]
    public void A_follower_has_the_evidence_whichever_comes_first_but_none_for_a_stand_in(
        int version, bool skipsFirst, bool isStandIn, bool isFound) => PipelineTest.Run(
        async pipeline =>
        {
            // With one member silent, every certificate has the three others.
            Address[] members = [.. pipeline.Validators.Where(key => key != pipeline.ProposerOf(Slot))];
            Address bad = members[0];
            pipeline.Keys.Silent.Add((members[1], Slot));
            pipeline.Invariants.Misbehaving.Add(bad);
            pipeline.Load(2);
            await pipeline.UntilSlot(Slot);
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0, bad);
            await pipeline.Until(() => skipsFirst || pipeline.Replica(0).View.Views.NewestCommit?.View.Slot == Slot);
            Assert.Equal(!skipsFirst, pipeline.Replica(0).View.Views.NewestCommit?.View.Slot == Slot);

            SkipKind kind = isStandIn ? SkipKind.StandIn : SkipKind.Bonded;
            SkipRange range = new(new ViewId(Slot, 0), Slot, kind);
            Hash256 digest = range.MessageOf(pipeline.Genesis.Context).Digest;
            peer.Gossip(new Skip(pipeline.Genesis.Context, range, SimulatedSignatures.Sign(bad, digest)));
            if (!skipsFirst)
            {
                await pipeline.Delay(TimeSpan.FromSeconds(0.5));
                Assert.Equal(isFound, pipeline.Events(0).OfType<ReplicaEvent.EvidenceFound>().Any());
            }

            await pipeline.UntilAllHave(Slot + 1);
            ImmutableArray<FaultView> faults = [];
            await pipeline.Context.Start("a reader", 4, async () => faults = await pipeline.Grains.Slasher().Faults());
            Assert.Equal(
                isFound ? [(bad, Offence.SkippedCommit, Slot)] : [],
                faults.Select(static fault => (fault.Offender, fault.Offence, fault.Slot)).Distinct());
            Assert.Equal(isFound ? 1 : 0, pipeline.Events(0).OfType<ReplicaEvent.EvidenceFound>().Count());
        },
        Installations.Of(new PeerLayout { Installations = [0, 1, 2, 3, 4] }) with { ContractVersion = version });
}
