using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Settlement.LatePublishing;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Members that share nothing but links.</summary>
[Trait("Category", "Simulation")]
public sealed class PeerScenarios
{
    private static readonly PipelineSetup Four = Installations.Of(new PeerLayout());

    [Fact]
    public void Every_member_proposes_and_everything_is_locked_and_lands() => PipelineTest.Run(
        async pipeline =>
        {
            ulong last = (ulong)Enumerable.Range(1, 31).First(slots =>
                Enumerable.Range(0, slots).DistinctBy(slot => pipeline.ProposerOf((ulong)slot)).Count() == 4) - 1;
            pipeline.Load(4);
            await pipeline.UntilAllHave(last);
            Assert.Equal(
                Enumerable.Range(0, (int)last + 1).Select(static slot => (ulong)slot),
                pipeline.Landed().Select(static landed => landed.Header.Slot).Take((int)last + 1));
            Assert.All(Enumerable.Range(0, 4), silo =>
            {
                Assert.Equal(3, pipeline.Network(silo).Router.Peers.Count(static peer => peer.Member is not null));
                Assert.Contains(pipeline.Events(silo), static seen => seen is ReplicaEvent.FlashblockCertified);
                Assert.True(pipeline.Events(silo).Count(static seen => seen is ReplicaEvent.CheckpointLocked) > 3);
            });
            Assert.Equal(0, pipeline.Invariants.Broken);
            Assert.Empty(pipeline.Links.Refusals);
            Assert.DoesNotContain(pipeline.Log, static line => line.Contains(" Error ", StringComparison.Ordinal));
        },
        Four);

    [Fact]
    public void No_attested_promise_breaks_when_one_member_is_killed_and_later_another_is_cut_off() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(4);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(3));
            int killed = Enumerable.Range(0, 4).Except([pipeline.ProposerHome(1), pipeline.ProposerHome(2)]).First();
            pipeline.Kill(killed);
            await pipeline.UntilSlot(5);
            await pipeline.Restart(killed);

            await pipeline.UntilSlot(7, TimeSpan.FromSeconds(3));
            int cut = Enumerable.Range(0, 4)
                .Except([killed, pipeline.ProposerHome(6), pipeline.ProposerHome(7)]).First();
            pipeline.Links.Separate(pipeline.Setup.Slot * 2.5, cut);
            await pipeline.UntilSlot(10);
            Assert.Empty(pipeline.Network(cut).Router.Peers);

            await pipeline.SettleAsync();
            Assert.All(Enumerable.Range(0, 4), silo => Assert.True(pipeline.AttestedPromises(silo) is ( > 10, 0)));
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot is 3 or 4);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot is 8 or 9);
        },
        Four);

    [Fact]
    public void Two_halves_certify_nothing_and_say_so_until_they_meet_again() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(1));
            pipeline.Links.Separate(TimeSpan.FromHours(1), 0, 1);
            await pipeline.Until(() => pipeline.FindAlarm(0, "no-quorum") is not null);
            Assert.Contains("2 of 4 members", pipeline.FindAlarm(0, "no-quorum")!.Cause, StringComparison.Ordinal);
            Assert.DoesNotContain(pipeline.Landed(), static landed => landed.Header.Slot > 1);

            await pipeline.SettleAsync();
            Assert.Null(pipeline.FindAlarm(0, "no-quorum"));
        },
        Four);

    [Fact]
    public void A_wrong_state_root_gets_no_signature_of_another_installation() => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.Withhold(2);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
            ChunkProposal wrong =
                ForgedChunks.OnHead(pipeline, 2, static header => header with { StateRoot = Keccak256.Hash("x"u8) });
            (await ScriptedPeer.ConnectAsync(pipeline, 0, bad)).Gossip(wrong);

            await pipeline.UntilAllHave(3);
            Assert.All(
                Enumerable.Range(0, 4), silo => Assert.NotNull(pipeline.FindAlarm(silo, "execution-mismatch")));
            Assert.DoesNotContain(
                pipeline.Signed, static signed => signed.Duty is { Slot: 2, Kind: MessageKind.ChunkAttestation });
            Assert.DoesNotContain(pipeline.Landed(), static landed => landed.Header.Slot == 2);
        },
        Four);

    [Fact]
    public void A_follower_has_the_evidence_against_a_proposer_that_tells_two_members_two_things() => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.Withhold(1);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(1));
            foreach (byte silo in (byte[])[0, 1])
            {
                (await ScriptedPeer.ConnectAsync(pipeline, silo, bad)).Gossip(
                    ForgedChunks.OnHead(pipeline, 1, header => header with { ExtraData = new[] { silo } }));
            }

            await pipeline.UntilSlot(2);
            ImmutableArray<FaultView> faults = [];
            await pipeline.Context.Start("a reader", 4, async () => faults = await pipeline.Grains.Slasher().Faults());
            Assert.Contains(faults, fault => (fault.Offender, fault.Offence) == (bad, Offence.DuplicateChunkProposal));
        },
        Installations.Of(new PeerLayout { Installations = [0, 1, 2, 3, 4] }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Members_that_compress_differently_lock_a_slot_even_if_its_proposer_names_no_blobs(bool isSilent) =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.RefuseToSign =
                    (key, duty) => isSilent && key == pipeline.ProposerOf(1) && duty == Duty.LockedData(1);
                pipeline.Load(2);

                // Without its parent on L1, the slot would be signed off only after its proposer's round.
                await pipeline.Until(() => pipeline.Chain.Tip is not null);
                pipeline.Chain.IsCongested = true;
                await pipeline.UntilSlot(isSilent ? 4UL : 3UL);

                Assert.All(Enumerable.Range(0, 4), silo =>
                {
                    LockCertificate held =
                        Assert.Single(pipeline.Replica(silo).View.Locks, static one => one.Checkpoint.Slot == 1);
                    Assert.Contains(held.Data!.Blobs.VersionedHashes[0], pipeline.BlobsOf(silo).Keys);
                });
                await pipeline.SettleAsync();
                Assert.Equal(0, pipeline.Invariants.Broken);
            },
            Four with { CompressesAlike = false });

    [Fact]
    public void A_line_of_members_and_a_cluster_with_one_linked_silo_make_a_chain() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(4);
            await pipeline.UntilAllHave(4);
            Assert.Equal<ulong>([0, 1, 2, 3, 4], pipeline.Landed().Select(static one => one.Header.Slot).Take(5));
            Assert.Empty(pipeline.Network(1).Router.Peers);
            Assert.True(pipeline.AttestedPromises(1) is ( > 10, 0));

            // From here on every quorum needs the cluster's key.
            pipeline.Kill(4);
            ulong next = (ulong)Enumerable.Range(7, 25).First(slot => pipeline.ProposerHome((ulong)slot) == 0);
            await pipeline.Until(() => pipeline.Landed().Any(one => one.Header.Slot == next), TimeSpan.FromMinutes(4));
        },
        Installations.Of(new PeerLayout { Installations = [0, 0, 1, 2, 3], Links = [(2, 0), (3, 2), (4, 3)] }));

    [Fact]
    public void A_request_to_sign_a_batch_of_locks_is_answered_by_every_installation() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Chain.IsCongested = true;
            await pipeline.Until(() => pipeline.Replica(0).View.Locks.Length >= 2);
            LockedBatch batch = new(
                [.. pipeline.Replica(0).View.Locks.Select(static held => new LockedBatch.Entry(held.Checkpoint, 0))],
                new LockedBlobs([Hash256.Zero]));
            BatchVote[] votes = await Task.WhenAll(
                pipeline.Validators.Select(member => pipeline.Network(0).BatchVotes.VoteAsync(member, batch)));

            // A simulated silo has no batch packer, so this is the answer of each validator's own grain.
            Assert.All(votes, static vote => Assert.Equal(new BatchVote.Refused(LockedBatchFault.NoBatches), vote));
        },
        Four);

    [Fact]
    public void A_poster_that_may_not_ask_for_signatures_does_not_blame_the_members() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Chain.IsCongested = true;
            await pipeline.Until(() => pipeline.Replica(0).View.Locks.Length >= 2);
            HashSet<LockedBatchFault> faults = [];

            // More requests than two slots allow, since a slot can end among them.
            for (int request = 0; request <= 2 * NoteRules.BatchRequestsPerSlot; request++)
            {
                LockedBatch batch = new(
                    [.. pipeline.Replica(0).View.Locks.Select(held => new LockedBatch.Entry(held.Checkpoint, 0))],
                    new LockedBlobs([Keccak256.Hash([(byte)request])]));
                BatchVote[] votes = await Task.WhenAll(
                    pipeline.Validators.Select(member => pipeline.Network(0).BatchVotes.VoteAsync(member, batch)));
                faults.UnionWith(votes.Cast<BatchVote.Refused>().Select(static vote => vote.Fault));
            }

            Assert.Equal([LockedBatchFault.NoBatches, LockedBatchFault.PosterMayNotAsk], faults.Order());
        },
        Four);
}
