using Cloud.Ethereum.Primitives;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Committees;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.State;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Replica.Views;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Storage;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Faults at the worst moments of a slot. After each the chain builds again within a bounded time.</summary>
/// <remarks>A fault lasts about 15 minutes of Ethereum. The invariants find a promise that breaks silently.</remarks>
[Trait("Category", "Simulation")]
public sealed class HaltScenarios
{
    private const ulong Slot = 2;
    private const ulong End = Slot + 14;

    // The slots for which the committee waits before it gives anything up: an hour on Ethereum.
    private const ulong Hour = 50;

    private static readonly PipelineSetup Setup =
        PipelineSetup.ForSeeds() with { Backlog = new BacklogRules(30, 32), MaxTime = TimeSpan.FromMinutes(30) };

    private static readonly PipelineSetup One = Setup.On(SimulatedTransport.Local);
    private static readonly PipelineSetup Four = Setup.On(SimulatedTransport.Peers);
    private static readonly Duty SignOff = Duty.CheckpointAttestation(Slot, AttestationKind.Executed);
    private static readonly Duty LockVote = Duty.CheckpointAttestation(Slot, AttestationKind.Locked);

    [Theory]
    [InlineData(SimulatedTransport.Local, true)]
    [InlineData(SimulatedTransport.Local, false)]
    [InlineData(SimulatedTransport.Clustered, true)]
    public void All_processes_or_signers_fail_between_the_write_of_a_lock_vote_and_its_count(
        SimulatedTransport transport, bool isKilled) => PipelineTest.Run(
        async pipeline =>
        {
            await BeginAsync(pipeline);
            bool hasFailed = false;
            pipeline.RefuseToSign = (_, duty) => hasFailed |= duty == LockVote;
            await pipeline.Until(() => hasFailed);
            int[] killed = isKilled ? [.. Enumerable.Range(0, pipeline.Setup.Silos)] : [];
            Array.ForEach(killed, pipeline.Kill);
            await pipeline.UntilSlot(End);
            pipeline.RefuseToSign = null;
            foreach (int silo in killed)
            {
                await pipeline.Restart(silo);
            }

            await AssertGoesOnAsync(pipeline);
        },
        Setup.On(transport));

    [Fact]
    public void The_network_splits_at_a_lock_vote_and_the_checkpoint_misses_its_window() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.RefuseToSign = (_, duty) =>
            {
                if (duty == LockVote)
                {
                    pipeline.RefuseToSign = null;
                    pipeline.Links.Separate(pipeline.Timetable.FrameStart(End) - pipeline.Now, 0, 1);
                }

                return false;
            };
            await pipeline.UntilSlot(End);
            await AssertGoesOnAsync(pipeline);
        },
        Four);

    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(4)]
    public void Two_members_vote_to_lock_and_the_others_hear_of_it_much_later(int version) => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.Lose = LockCallsToTwo(pipeline);
            await pipeline.UntilSlot(End);
            pipeline.Lose = null;
            await AssertGoesOnAsync(pipeline);
        },
        One with { ContractVersion = version });

    [Fact]
    public void A_proposer_is_silent_while_the_streams_stand_still() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.EndL1Faults();
            Address silent = pipeline.ProposerOf(Slot + 1);
            pipeline.RefuseToSign = (key, _) => key == silent;
            pipeline.Lose = static message => message.Interface == "IStreamConsumer";

            // The next proposer needs a quorum's skips, which come from other silos.
            await pipeline.Until(
                () => pipeline.Replica(0).View.Views.NewestCommit?.View.Slot > Slot + 1,
                pipeline.Timetable.FrameStart(Slot + 6) - pipeline.Now,
                "a final proposal after the silent slot");
            await pipeline.SettleAsync();
        },
        Setup.On(SimulatedTransport.Clustered));

    [Fact]
    public void A_key_is_restored_between_two_lock_votes_and_no_member_is_spare() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            Address[] others = [.. pipeline.Validators.Remove(pipeline.ProposerOf(Slot))];
            (Address gone, Address restored) = (others[0], others[1]);
            pipeline.RefuseToSign = (key, duty) => key == gone || (key == restored && duty == LockVote);
            await pipeline.Until(() => pipeline.Signed.Any(static one => one.Duty == LockVote));
            pipeline.Restores.RestoreKey(restored, backup: 0);
            pipeline.RefuseToSign = (key, _) => key == gone;
            await pipeline.UntilSlot(Slot + 5);
            pipeline.EndL1Faults();

            // No quorum can lock the slot any more. Eight more are built, and then the hour begins. Both count only
            // the slots of proposers that are there.
            ulong last = Enumerable.Range((int)Slot + 5, 200).Select(static slot => (ulong)slot)
                .Where(slot => pipeline.ProposerOf(slot) != gone).ElementAt(8 + (int)Hour + 3);
            await pipeline.Until(
                () => pipeline.Chain.Tip?.Slot > Slot,
                pipeline.Timetable.InclusionEnd(last) - pipeline.Now,
                "a later checkpoint");
            await pipeline.SettleAsync();
        },
        One);

    [Fact]
    public void No_two_members_compress_alike_and_the_window_is_missed() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            await pipeline.UntilSlot(End);
            await AssertGoesOnAsync(pipeline);
        },
        Four with { CompressesAlike = false });

    [Fact]
    public void A_checkpoint_has_some_lock_votes_and_its_proposer_does_not_post_it() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(4);
            pipeline.RefuseToSign = (key, duty) => duty == Duty.CheckpointPublication(Slot)
                || (duty == LockVote && pipeline.Validators.IndexOf(key) >= 2);
            await pipeline.UntilSlot(End);
            pipeline.RefuseToSign = null;
            await AssertGoesOnAsync(pipeline);
            Assert.Equal(3U, pipeline.Landed().Single(static one => one.Header.Slot == Slot).Header.Chunks);
        },
        One);

    [Fact]
    public void A_faulty_member_completes_a_certificate_late_while_another_member_is_away() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            Address[] others = [.. pipeline.Validators.Remove(pipeline.ProposerOf(Slot))];
            (Address bad, Address away) = (others[0], others[1]);
            pipeline.RefuseToSign = (key, duty) => duty == SignOff && (key == bad || key == away);
            await pipeline.Until(() => pipeline.Signed.Any(static one => one.Duty == SignOff));
            pipeline.Kill(pipeline.HomeOf(away));
            await pipeline.UntilSlot(Slot + 2);

            // Its sign-off is the last thing that it signs.
            pipeline.RefuseToSign = (key, duty) => key == bad && duty != SignOff && duty != default;
            await pipeline.UntilSlot(End);
            await pipeline.Restart(pipeline.HomeOf(away));
            await AssertGoesOnAsync(pipeline);
        },
        Four);

    [Fact]
    public void A_checkpoint_is_signed_off_late_and_gets_only_some_lock_votes() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(18);
            await pipeline.UntilSlot(Slot, pipeline.Setup.Slot / 2);
            DateTimeOffset late = pipeline.Timetable.AttestationDeadline(Slot) - TimeSpan.FromSeconds(2.5);
            pipeline.SignsAfter = duty => duty == SignOff ? late - pipeline.Now : TimeSpan.Zero;
            pipeline.Lose = LockCallsToTwo(pipeline);
            await pipeline.UntilSlot(End);
            pipeline.Lose = null;
            await AssertGoesOnAsync(pipeline);
            Assert.Equal(3U, pipeline.Landed().Single(static one => one.Header.Slot == Slot).Header.Chunks);
        },
        One);

    [Fact]
    [Trait("Contract", "3")]
    public void On_version_3_a_checkpoint_that_is_held_back_gets_no_child_while_its_body_can_be_wrong() =>
        PipelineTest.Run(
            static async pipeline =>
            {
                await BeginAsync(pipeline);
                Duty child = Duty.CheckpointAttestation(Slot + 1, AttestationKind.Executed);
                await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(held => held.Checkpoint.Slot > Slot));

                Address[] early =
                [
                    .. pipeline.Signed.Where(one => one.Duty == child && one.At < pipeline.Timetable.InclusionEnd(Slot))
                        .Select(static one => one.Validator).Distinct(),
                ];
                Assert.Equal([pipeline.ProposerOf(Slot)], early);
                await AssertGoesOnAsync(pipeline);
            },
            Four with { ContractVersion = 3 });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lone_node_loses_a_locked_block(bool losesTallies)
    {
        string suffix = "";
        PipelineTest.Run(
            async pipeline =>
            {
                suffix = "";
                await BeginAsync(pipeline);
                await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(held => held.Checkpoint.Slot == Slot));
                pipeline.Kill(0);
                pipeline.LoseDisk(0);
                pipeline.Invariants.ForgetPromises();
                suffix = losesTallies ? " after the loss" : "";
                await pipeline.UntilSlot(Slot + 5);
                await pipeline.Restart(0);

                // Without its certificates it stands in for whole epochs.
                await AssertBuildsAsync(pipeline, Hour + 3 + (losesTallies ? (ulong)Setup.EpochSlots : 0));
            },
            One with { StorageOf = (_, inner) => new RenamedStorage(inner, suffix, GrainStates.Tally) });
    }

    [Fact]
    public void A_lone_node_that_loses_a_final_chunk_without_a_lock_does_not_wait_an_hour_for_it() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(held => held.Checkpoint.Slot == Slot));

            // The tallies have only the hashes of a chunk's transactions, and nobody sends this one again.
            await pipeline.Submit(0, SimulatedPipeline.AddressOf(1), new Bytes(new byte[] { 1 }));
            await pipeline.Until(
                () => pipeline.Replica(0).View.Views.NewestCommit?.View == new ViewId(Slot + 1, 1));
            pipeline.Kill(0);
            pipeline.LoseReplica(0);
            pipeline.Invariants.ForgetPromises();
            await pipeline.Restart(0);

            await AssertBuildsAsync(pipeline, slots: 10);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == Slot);
            Assert.DoesNotContain(pipeline.Landed(), static landed => landed.Header.Slot == Slot + 1);
        },
        One);

    [Theory]
    [InlineData(SimulatedTransport.Local)]
    [InlineData(SimulatedTransport.Peers)]
    public void Two_keys_that_are_restored_one_after_the_other_do_not_wait_an_hour_for_a_slot_that_both_forgot(
        SimulatedTransport transport) => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.EndL1Faults();
            pipeline.RefuseToSign = static (_, duty) => duty == SignOff;
            await pipeline.UntilSlot(Slot + 1);
            pipeline.Restores.RestoreKey(pipeline.Validators[0], backup: 0);

            // The others decide all that the first key has forgotten, before L1 has closed those windows.
            ulong forgotten = pipeline.Restores.UnknownBefore;
            await pipeline.Until(() => pipeline.Replica(0).View.Views.NewestCommit?.View.Slot >= forgotten);
            pipeline.Restores.RestoreKey(pipeline.Validators[1], backup: 0);
            pipeline.RefuseToSign = null;

            await AssertBuildsAsync(pipeline, slots: 12);
        },
        Setup.On(transport));

    [Fact]
    public void A_slot_is_attested_but_not_locked_while_L1_is_away() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.L1.IsUnreachable = true;
            pipeline.RefuseToSign = (key, duty) => duty == SignOff && pipeline.Validators.IndexOf(key) >= 2;
            await pipeline.UntilSlot(Slot + 5);
            pipeline.RefuseToSign = null;
            await pipeline.Until(
                () => pipeline.Replica(0).View.Locks.Any(static held => held.Checkpoint.Slot >= Slot + 5),
                pipeline.Setup.Slot * 3,
                "a new lock without L1");
            await AssertGoesOnAsync(pipeline);
        },
        One);

    [Fact]
    public void The_lookups_of_a_committee_are_lost_for_a_moment_after_a_restart() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.Kill(0);
            await pipeline.UntilSlot((ulong)Setup.EpochSlots + 1);
            DateTimeOffset until = pipeline.Now + TimeSpan.FromSeconds(0.5);
            pipeline.Lose = message => pipeline.Now < until && message.Interface == nameof(ICommitteeGrain)
                && message.Target.ToString().EndsWith("/0", StringComparison.Ordinal);
            await pipeline.Restart(0);
            await AssertBuildsAsync(pipeline, slots: 2);
        },
        One);

    [Fact]
    public void A_tally_that_has_lost_a_certificate_gets_it_back_from_a_silo() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(4);
            pipeline.RefuseToSign = static (_, duty) => duty.Slot > Slot || duty == SignOff;
            await pipeline.UntilSlot(End);
            ISlotGrain tally = pipeline.Grains.Slot(Slot);
            int known = (await tally.View())!.Votes.Length;
            pipeline.Context.Clusters[0].Records.Put(
                GrainStates.Storage, GrainStates.Tally, tally.GetGrainId(), new GrainRecord(null, "lost"));
            pipeline.Context.Kill(tally);

            await pipeline.UntilSlot(End + 1);
            Assert.Equal((true, known), (known > 0, (await tally.View())!.Votes.Length));
        },
        Setup);

    [Fact]
    public void A_silo_gets_certified_chunks_that_their_tallies_have_never_taken() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.RefuseToSign =
                static (_, duty) => duty.Slot > Slot + 1 || duty.Attestation == AttestationKind.Locked;
            pipeline.Lose = static message => message.Method == nameof(IChunkGrain.Propose);
            await pipeline.UntilSlot(End);
            pipeline.Kill(2);
            pipeline.LoseDisk(2);
            await pipeline.Restart(2);

            Hash256 newest = pipeline.Chunks(0, Slot + 1)[^1].Hash;
            await pipeline.Until(() => pipeline.Replica(2).View.Latest.Hash == newest, pipeline.Setup.Slot);
        },
        Setup);

    [Fact]
    public void A_proposer_shows_one_member_a_false_header_and_falls_silent_once_it_is_final() => PipelineTest.Run(
        static async pipeline =>
        {
            Address bad = pipeline.Withhold(Slot);
            pipeline.RefuseToSign = (key, duty) => key == bad && duty.Slot >= Slot;
            await pipeline.UntilSlot(Slot, pipeline.Setup.Chunk);
            int[] others = [.. Enumerable.Range(0, 4).Where(silo => silo != pipeline.HomeOf(bad))];
            List<ScriptedPeer> links = [];
            foreach (int silo in others)
            {
                links.Add(await ScriptedPeer.ConnectAsync(pipeline, silo, bad));
            }

            // The first chunk's block comes under two headers, and none gets a quorum's attestations.
            ReplicaView view = pipeline.Replica(others[0]).View;
            Proposal below = view.Views.Newest!.Proposal;
            ChunkProposal first = ForgedChunks.On(view.Latest, pipeline, Slot, static block => block);
            ChunkHeader wrong = new(Slot, bad, 0, false, default, first.Header.Block, [below.Hash]);
            links[2].Gossip(new ChunkProposal(first.Context, wrong, pipeline.Sign(bad, wrong.Statement), null));
            links[..2].ForEach(link => link.Gossip(first));
            await pipeline.Delay(TimeSpan.FromSeconds(1));
            Assert.Equal([1, 1, 0], others.Select(silo => pipeline.Chunks(silo, Slot).Count));
            ChunkProposal second = ForgedChunks.On(
                pipeline.Replica(others[0]).View.Latest, pipeline, Slot, static block => block, index: 1, isLast: true);

            Proposal begun = Proposal.Of(new ViewId(Slot, 0), below.View, [HeaderOf(first)], isLast: false);
            Proposal ended = Proposal.Of(new ViewId(Slot, 1), begun.View, [HeaderOf(first, second)], isLast: true);
            links[0].Gossip(
                second, pipeline.BallotOf(bad, begun), pipeline.BallotOf(bad, ended),
                pipeline.BallotOf(bad, ended, true));
            await pipeline.Until(
                () => pipeline.Replica(others[2]).View.Tips.Locked.Hash == ended.Checkpoints[0].BlockHash,
                pipeline.Setup.Slot,
                "the lock, which needs the member that was fooled");

            CheckpointHeader HeaderOf(params ChunkProposal[] chunks) => CheckpointAssembly.HeaderOf(
                pipeline.Timetable,
                below.Head,
                [.. chunks.Select(static chunk => new CandidateChunk(chunk.Header, chunk.Header.Block.ComputeHash()))],
                Hash256.Zero);
        },
        Four);

    [Fact]
    public void A_new_silo_finds_the_old_proposal_that_the_others_extend() => PipelineTest.Run(
        static async pipeline =>
        {
            await BeginAsync(pipeline);
            pipeline.RefuseToSign = static (_, duty) => duty.Slot > Slot;
            await pipeline.UntilSlot(End - 1);
            pipeline.Kill(2);
            pipeline.LoseDisk(2);
            await pipeline.Restart(2);
            await pipeline.UntilSlot(End);

            // Without a quorum, as if the others were that silo's keys, no later certificate leads there.
            pipeline.RefuseToSign = (key, duty) =>
                duty.Attestation == AttestationKind.Vote && key != pipeline.ProposerOf(duty.Slot);
            await pipeline.Until(
                () => pipeline.Replica(2).View.Views.All.Any(static known => known.View.Slot == Slot),
                pipeline.Setup.Slot * 8,
                "the certificate of the locked slot");
        },
        Setup);

    [Fact]
    public void A_tally_that_has_lost_a_commit_certificate_gets_it_back() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(6);
            await pipeline.Until(() => pipeline.Replica(0).View.Views.NewestCommit?.View == new ViewId(Slot, 0));
            pipeline.RefuseToSign = static (_, _) => true;
            await pipeline.Delay(TimeSpan.FromSeconds(0.5));
            pipeline.Kill(0);
            await pipeline.Restart(0);
            await pipeline.Delay(pipeline.Setup.Slot);

            SlotView? tally = await pipeline.Grains.Slot(Slot).View();
            Assert.Contains(tally!.Votes, static known => known is ViewCertificate { IsCommit: true });
        },
        One);

    /// <summary>A certified chunk waits for its lock as well (rule 11). An uncertified one is only passed.</summary>
    [Theory]
    [InlineData(1.0, 1)]
    [InlineData(3.0, 2)]
    public void Half_of_a_committee_is_gone_for_good_and_a_later_committee_goes_on(double seconds, ulong hours) =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(4);
                await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(seconds));
                pipeline.RefuseToSign = (key, _) => pipeline.Validators.IndexOf(key) >= 2;
                pipeline.Registry.Change(Slot, pipeline.Validators[..2]);

                // The old committee has this epoch and the two that are drawn already.
                await AssertBuildsAsync(pipeline, (hours * Hour) + (3 * (ulong)pipeline.Setup.EpochSlots) + 3);
                ulong resumed = pipeline.Landed().First(static landed => landed.Header.Slot > Slot).Header.Slot;
                Assert.DoesNotContain(
                    pipeline.Events(0).OfType<ReplicaEvent.FlashblockShown>(),
                    shown => shown.Flashblock.Payload.Slot is > Hour and var slot && slot < resumed);
            },
            One);

    [Fact]
    public void A_resting_chain_whose_committee_left_long_ago_takes_the_first_transaction() => PipelineTest.Run(
        static async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await pipeline.Submit(0);
            await pipeline.UntilSlot(Slot + 3);
            pipeline.RefuseToSign = (key, _) => pipeline.Validators.IndexOf(key) >= 2;
            pipeline.Registry.Change(Slot + 3, pipeline.Validators[..2]);
            await pipeline.UntilSlot(2 * Hour);
            Assert.Equal(1UL, pipeline.Chain.Tip?.Slot);

            await pipeline.Submit(0);
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot > 1, pipeline.Setup.Slot * 3, "a new checkpoint");
        },
        One with { Options = One.Options with { LongestRest = TimeSpan.FromHours(1) } });

    [Fact]
    public void A_member_that_counts_anew_for_a_stuck_slot_counts_in_the_slots_of_the_others_too() => PipelineTest.Run(
        static async pipeline =>
        {
            await pipeline.UntilSlot(Slot);
            int silent = (pipeline.ProposerHome(Slot) + 1) % 4;
            pipeline.RefuseToSign = (key, duty) => duty == SignOff || pipeline.HomeOf(key) == silent;
            await pipeline.UntilSlot(Hour + 15);
            Assert.Equal(Slot - 1, pipeline.Chain.Tip?.Slot);
            pipeline.Kill(pipeline.ProposerHome(Slot));
            await pipeline.Restart(pipeline.ProposerHome(Slot));

            // In its own slots alone, it would count for four hours.
            await AssertBuildsAsync(pipeline, slots: 5 * Hour / 2);
        },
        Four);

    [Fact]
    public void A_final_slot_without_a_lock_outlasts_the_stand_ins_of_a_long_outage() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(1);
            await pipeline.UntilSlot(Slot, pipeline.Setup.Slot / 2);
            pipeline.RefuseToSign = (key, duty) => pipeline.Validators.IndexOf(key) >= 2
                && (duty.Slot > Slot || duty.Kind == MessageKind.CheckpointAttestation);
            await pipeline.UntilSlot(Slot + (2 * Hour));
            pipeline.RefuseToSign = null;
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot >= Slot, what: "the final slot on L1");
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == Slot);
        },
        One);

    [Theory]
    [InlineData(0.5)]
    [InlineData(2.05)]
    [InlineData(3.5)]
    [InlineData(5.9)]
    public void An_installation_that_is_killed_in_its_own_slot_breaks_no_attested_promise(double seconds) =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(24);
                await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(seconds));
                pipeline.Kill(pipeline.ProposerHome(Slot));
                await pipeline.Until(() => pipeline.Chain.Tip?.Slot > Slot, what: "a later checkpoint");
                await pipeline.SettleAsync();
                AssertKept(pipeline);
            },
            Four);

    /// <summary>L1 has the slots before <see cref="Slot"/>, and takes no more.</summary>
    private static async Task BeginAsync(SimulatedPipeline pipeline)
    {
        pipeline.Load(4);
        await pipeline.Until(() => pipeline.Chain.Tip?.Slot == Slot - 1);
        pipeline.Chain.IsCongested = true;
    }

    private static Func<SimulatedMessage, bool> LockCallsToTwo(SimulatedPipeline pipeline) => message =>
        message.Method == nameof(IValidatorGrain.Lock)
        && pipeline.Validators[2..].Any(key => pipeline.Grains.Validator(key).GetGrainId() == message.Target);

    private static async Task AssertGoesOnAsync(SimulatedPipeline pipeline)
    {
        await AssertBuildsAsync(pipeline, slots: 3);
        Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == Slot);
        AssertKept(pipeline);
    }

    /// <summary>L1 works again. A slot that is built within so many slots lands, while the other faults last.</summary>
    private static async Task AssertBuildsAsync(SimulatedPipeline pipeline, ulong slots)
    {
        pipeline.EndL1Faults();
        ulong from = pipeline.Timetable.BuildingSlotAt(pipeline.Now)!.Value + 1;
        await pipeline.Until(
            () => pipeline.Chain.Tip?.Slot >= from, pipeline.Setup.Slot * (slots + 4), "a new checkpoint");
        ulong first = pipeline.Landed().First(landed => landed.Header.Slot >= from).Header.Slot;
        Assert.InRange(first, from, from + slots - 1);
        await pipeline.SettleAsync();
    }

    private static void AssertKept(SimulatedPipeline pipeline) => Assert.All(
        Enumerable.Range(0, pipeline.Setup.Silos),
        silo =>
        {
            Assert.True(pipeline.AttestedPromises(silo) is ( > 0, 0), $"{pipeline.AttestedPromises(silo)}");
            Assert.DoesNotContain(pipeline.Events(silo), static seen => seen is ReplicaEvent.EvidenceFound);
        });
}
