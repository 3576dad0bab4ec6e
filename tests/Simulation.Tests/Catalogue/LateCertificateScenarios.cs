using Cloud.Consensus.Peering;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Only a faulty proposer has its slot's certificate. It shows that late, and is silent for good.</summary>
[Trait("Category", "Simulation")]
public sealed class LateCertificateScenarios
{
    private const ulong Slot = 1;

    // Rounds last 8 s here.
    [Theory]
    [InlineData(6, false, 3)]
    [InlineData(10, false, 0)]
    [InlineData(13, true, 3)]
    [InlineData(18, true, 0)]
    [InlineData(25, true, 0)]
    public void All_honest_members_vote_or_none_and_the_chain_goes_on(int seconds, bool withVote, int voters) =>
        PipelineTest.Run(
            async pipeline =>
            {
                Address bad = pipeline.ProposerOf(Slot);
                Address[] honest = [.. pipeline.Validators.Remove(bad)];
                int silo = pipeline.HomeOf(honest[0]);
                pipeline.Invariants.Misbehaving.Add(bad);

                // Its checkpoint comes too late for one member, and it keeps its own attestation to itself.
                pipeline.RefuseToSign = (key, duty) => (key == bad || key == honest[2])
                    && duty == Duty.CheckpointAttestation(Slot, AttestationKind.Executed);
                GossipPool pool = pipeline.Network(silo).Pool;
                await pipeline.Until(() => pool.Find(GossipTopic.CheckpointVote, Slot).Length == 2);
                pipeline.Kill(pipeline.HomeOf(bad));
                CheckpointAttestation seen =
                    (CheckpointAttestation)pool.Find(GossipTopic.CheckpointVote, Slot)[0].Message;

                // It urges the member that has not attested to leave the slot.
                DateTimeOffset at = pipeline.Timetable.AttestationDeadline(Slot) + TimeSpan.FromSeconds(seconds);
                await pipeline.Delay(at - TimeSpan.FromSeconds(3) - pipeline.Now);
                ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, silo, bad);
                peer.Gossip(ViewChange(pipeline, bad));
                await pipeline.Delay(at - pipeline.Now);

                Committee committee = pipeline.CommitteeOf(Slot);
                IEnumerable<KeyValuePair<int, Signature>> signatures = honest.Take(2).Append(bad)
                    .Select(key => KeyValuePair.Create(committee.IndexOf(key), pipeline.Sign(key, seen.Statement)));
                CheckpointAttestation vote = seen with { Attestation = AttestationKind.Locked };
                peer.Gossip(new CheckpointCertificate(
                    seen.Context, Slot, AttestationKind.Executed, seen.CheckpointHash, SignerSet.Of(signatures)));
                peer.Gossip(withVote ? [vote with { Signature = pipeline.Sign(bad, vote.Statement) }] : []);

                await pipeline.Until(() => pipeline.Chain.Tip?.Slot > Slot + 1, TimeSpan.FromMinutes(2));
                Assert.Equal(
                    voters, honest.Count(key => pipeline.Signed.Any(one => one.Validator == key
                        && one.Duty == vote.Statement.Duty)));
            },
            Installations.Of(new PeerLayout()) with { Backlog = new BacklogRules(20, 22) });

    private static PeerNote ViewChange(SimulatedPipeline pipeline, Address key)
    {
        ulong slot = pipeline.Timetable.BuildingSlotAt(pipeline.Now)!.Value;
        Bytes body = NoteBodies.Write(new EntryAnswer(0, [], "", IsUnsigned: true));
        PeerNote note = new(pipeline.Genesis.Context, (byte)GossipTopic.ViewChange, slot, 0, 0, body);
        return note with { Signature = SimulatedSignatures.Sign(key, note.ToMessage().Digest) };
    }
}
