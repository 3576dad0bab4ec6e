using Cloud.Consensus.Ports;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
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
    private static readonly PipelineSetup Four =
        Installations.Of(new PeerLayout()) with { Backlog = new BacklogRules(20, 22) };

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
                await ShowCertificate(pipeline, seconds, withVote);
                await AssertGoesOn(pipeline, voters);
            },
            Four);

    [Fact]
    public void A_member_that_restarts_does_not_vote_before_it_has_heard_its_peers() => PipelineTest.Run(
        async pipeline =>
        {
            int silo = await ShowCertificate(pipeline, 18, withVote: false);
            await pipeline.Delay(TimeSpan.FromSeconds(1));
            pipeline.Kill(silo);
            pipeline.Links.Separate(TimeSpan.FromSeconds(4), silo);
            await pipeline.Restart(silo);
            await AssertGoesOn(pipeline, voters: 0);
        },
        Four);

    [Fact]
    public void A_member_that_restarts_keeps_the_slot_open_until_the_last_round_is_over() => PipelineTest.Run(
        async pipeline =>
        {
            int silo = await ShowCertificate(pipeline, 9, withVote: false);
            await pipeline.Delay(TimeSpan.FromSeconds(1));
            pipeline.Kill(silo);
            await pipeline.Restart(silo);
            await pipeline.Delay(TimeSpan.FromSeconds(6));
            await pipeline.Context.Start(
                "a reader", silo, async () => Assert.Null(await pipeline.Network(silo).SlotTallies.View(Slot)));
            await AssertGoesOn(pipeline, voters: 0);
        },
        Four);

    [Fact]
    public void A_member_that_restarts_repeats_a_vote_that_nobody_has_heard() => PipelineTest.Run(
        async pipeline =>
        {
            int silo = await ShowCertificate(pipeline, 5, withVote: false);
            byte[] nothing = new PeerFrame(FrameKind.Gossip, [], []).Encode();
            pipeline.Links.Change = (from, _, frame) => from == silo ? nothing : frame;
            await pipeline.Until(() => pipeline.Signed.Any(static one => one.Duty == Duty.LockedData(Slot)));
            pipeline.Kill(silo);
            await pipeline.Delay(pipeline.Timetable.AttestationDeadline(Slot) + TimeSpan.FromSeconds(8) - pipeline.Now);
            pipeline.Links.Heal();
            await pipeline.Restart(silo);
            await AssertGoesOn(pipeline, voters: 3);
        },
        Four);

    /// <summary>Shows the certificate to one silo, so long after the attestation deadline.</summary>
    /// <returns>That silo.</returns>
    private static async Task<int> ShowCertificate(SimulatedPipeline pipeline, int seconds, bool withVote)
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
        return silo;
    }

    private static async Task AssertGoesOn(SimulatedPipeline pipeline, int voters)
    {
        await pipeline.Until(() => pipeline.Chain.Tip?.Slot > Slot + 1, TimeSpan.FromMinutes(2));
        Duty vote = Duty.CheckpointAttestation(Slot, AttestationKind.Locked);
        Assert.Equal(
            voters,
            pipeline.Validators.Remove(pipeline.ProposerOf(Slot))
                .Count(key => pipeline.Signed.Any(one => one.Validator == key && one.Duty == vote)));
    }

    private static PeerNote ViewChange(SimulatedPipeline pipeline, Address key)
    {
        ulong slot = pipeline.Timetable.BuildingSlotAt(pipeline.Now)!.Value;
        Bytes body = NoteBodies.Write(new EntryAnswer(0, [], "", IsUnsigned: true));
        PeerNote note = new(pipeline.Genesis.Context, (byte)GossipTopic.ViewChange, slot, 0, 0, body);
        return note with { Signature = SimulatedSignatures.Sign(key, note.ToMessage().Digest) };
    }
}
