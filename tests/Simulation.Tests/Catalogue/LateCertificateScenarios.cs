using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Only a faulty member has a view's certificate. It shows that to one member, and falls silent.</summary>
[Trait("Category", "Simulation")]
public sealed class LateCertificateScenarios
{
    private const ulong Slot = 1;

    private static readonly PipelineSetup Four =
        Installations.Of(new PeerLayout()) with { Backlog = new BacklogRules(20, 22) };

    [Theory]
    [InlineData(-3, true)]
    [InlineData(-0.01, false)]
    [InlineData(0.01, true)]
    [InlineData(1, false)]
    [InlineData(13, true)]
    public void The_chain_goes_on_whenever_it_is_shown(double seconds, bool withCommit) => PipelineTest.Run(
        async pipeline =>
        {
            await ShowCertificate(pipeline, seconds, withCommit);
            await AssertGoesOn(pipeline);
        },
        Four);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void The_only_member_that_has_seen_it_restarts_before_it_has_told_anybody(double seconds) =>
        PipelineTest.Run(
            async pipeline =>
            {
                int silo = await ShowCertificate(pipeline, seconds, withCommit: true);
                pipeline.Links.Change = Mute(silo, static () => true);
                await pipeline.Delay(TimeSpan.FromSeconds(0.5));
                pipeline.Kill(silo);
                await pipeline.Delay(pipeline.Setup.Slot * 4);
                pipeline.Links.Heal();
                await pipeline.Restart(silo);
                await AssertGoesOn(pipeline);
            },
            Four);

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(-1, 1)]
    [InlineData(1, 1)]
    public void It_is_shown_while_another_member_is_away(double seconds, int other) => PipelineTest.Run(
        async pipeline =>
        {
            int silo = await ShowCertificate(pipeline, seconds, withCommit: true);
            int away = Enumerable.Range(0, 4).Where(one => one != silo && pipeline.Context.Silos[one].IsAlive)
                .ElementAt(other);
            pipeline.Kill(away);
            await pipeline.Delay(pipeline.Setup.Slot * 5);
            await pipeline.Restart(away);
            await AssertGoesOn(pipeline);
        },
        Four);

    [Fact]
    public void A_member_that_restarts_repeats_a_lock_vote_that_nobody_has_heard() => PipelineTest.Run(
        async pipeline =>
        {
            (Address gone, Address key) = (pipeline.ProposerOf(Slot + 1), pipeline.ProposerOf(Slot));
            UnsuitableSeedException.ThrowUnless(gone != key);
            int silo = pipeline.HomeOf(key);
            pipeline.Load(4);
            pipeline.Chain.IsCongested = true;
            await pipeline.UntilSlot(Slot, pipeline.Setup.Slot / 2);
            pipeline.Kill(pipeline.HomeOf(gone));
            pipeline.Links.Change = Mute(silo, HasVoted);
            await pipeline.Until(HasVoted);
            pipeline.Kill(silo);
            await pipeline.UntilSlot(Slot + 6);
            pipeline.Links.Heal();
            pipeline.EndL1Faults();
            await pipeline.Restart(silo);
            await AssertGoesOn(pipeline);

            bool HasVoted() => pipeline.Signed.Any(one => one.Validator == key && one.Duty == Duty.LockedData(Slot));
        },
        Four);

    private static Func<int, int, byte[], byte[]> Mute(int silo, Func<bool> isMute) =>
        (from, _, frame) => from == silo && isMute() ? new PeerFrame(FrameKind.Gossip, [], []).Encode() : frame;

    /// <summary>Shows the certificate of the slot's first view, so long after the slot's sync deadline.</summary>
    /// <returns>The silo that sees it.</returns>
    private static async Task<int> ShowCertificate(SimulatedPipeline pipeline, double seconds, bool withCommit)
    {
        Address proposer = pipeline.ProposerOf(Slot);
        Address[] others = [.. pipeline.Validators.Remove(proposer)];
        (Address voter, Address slow, Address bad) = (others[0], others[1], others[2]);
        int silo = pipeline.HomeOf(voter);
        pipeline.Invariants.Misbehaving.Add(bad);
        pipeline.Load(4);

        // The proposal comes too late for one member, and the faulty one keeps its vote to itself.
        pipeline.RefuseToSign = (key, duty) =>
            (key == bad || key == slow) && duty is { Slot: Slot, Attestation: AttestationKind.Vote };
        GossipPool pool = pipeline.Network(silo).Pool;
        await pipeline.Until(() => pool.Find(GossipTopic.Ballot, Slot).Length == 2);
        pipeline.Kill(pipeline.HomeOf(bad));
        Proposal proposal = ((Ballot)pool.Find(GossipTopic.Ballot, Slot)[0].Message).Proposal;

        DateTimeOffset at = pipeline.Timetable.SyncedDeadline(Slot) + TimeSpan.FromSeconds(seconds);
        await pipeline.Delay(at - TimeSpan.FromSeconds(1) - pipeline.Now);
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, silo, bad);
        await pipeline.Delay(at - pipeline.Now);

        Committee committee = pipeline.CommitteeOf(Slot);
        SignerSet signers = SignerSet.Of(((Address[])[proposer, voter, bad])
            .Select(key => KeyValuePair.Create(committee.IndexOf(key), pipeline.BallotOf(key, proposal).Signature)));
        peer.Gossip(new ViewCertificate(pipeline.Genesis.Context, IsCommit: false, proposal, signers));
        peer.Gossip(withCommit ? [pipeline.BallotOf(bad, proposal, isCommit: true)] : []);
        return silo;
    }

    private static async Task AssertGoesOn(SimulatedPipeline pipeline)
    {
        ulong? now = pipeline.Timetable.BuildingSlotAt(pipeline.Now);
        await pipeline.Until(() => pipeline.Chain.Tip?.Slot > now);
        Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == Slot);
        Assert.All(Enumerable.Range(0, 4), silo => Assert.Equal(0, pipeline.AttestedPromises(silo).Broken));
    }
}
