using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>What a quorum attested is locked, and what is locked gets to L1.</summary>
[Trait("Category", "Simulation")]
public sealed class LockScenarios
{
    [Fact]
    public void Of_six_chunks_the_three_that_are_certified_get_to_L1_where_two_of_four_members_refuse_the_rest() => PipelineTest.Run(
        async pipeline =>
        {
            Address[] refusing = [.. pipeline.Validators.Where(validator => validator != pipeline.ProposerOf(2)).Take(2)];
            bool IsTooMuch(Duty duty) => duty.Kind == MessageKind.CheckpointAttestation
                ? pipeline.Events(0).OfType<ReplicaEvent.CheckpointProposed>().Any(proposed => proposed.Header is { Slot: 2, Chunks: > 3 })
                : duty.Kind is MessageKind.ChunkAttestation && duty.Chunk >= 3;
            pipeline.RefuseToSign = (validator, duty) => duty.Slot == 2 && refusing.Contains(validator) && IsTooMuch(duty);
            pipeline.Load(24);
            await pipeline.UntilSlot(4);
            CheckpointHeader landed = Assert.Single(pipeline.Landed(), landed => landed.Header.Slot == 2).Header;
            Assert.Equal(3U, landed.Chunks);

            // What was attested got there; what was only proposed or shown is told as broken, and gets there later.
            for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
            {
                Dictionary<Hash256, TransactionStatus> before = [];
                foreach (ReplicaEvent.StatusChanged changed in pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>())
                {
                    StatusChange change = changed.Change;
                    Assert.False(change.Broken is not null && before.GetValueOrDefault(change.Transaction)?.Order >= 8, $"{change.Transaction} was {before.GetValueOrDefault(change.Transaction)}: {change.Broken}");
                    before[change.Transaction] = change.Status;
                }

                Assert.Contains(pipeline.Events(silo), happened => happened is ReplicaEvent.StatusChanged { Change.Broken: not null });
            }

            await pipeline.SettleAsync();
        },
        new PipelineSetup { Chunk = TimeSpan.FromSeconds(2), L1Slot = TimeSpan.FromSeconds(2) });

    [Fact]
    public void A_checkpoint_is_locked_right_after_its_certificate_and_every_silo_hears_of_it() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        await pipeline.UntilSlot(4);
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            ReplicaEvent.CheckpointLocked locked = pipeline.Events(silo).OfType<ReplicaEvent.CheckpointLocked>().First(held => held.Certificate.Checkpoint.Slot == 2);
            Assert.IsType<CertificateCheck.Valid>(locked.Certificate.Check(pipeline.Settings.Domains, pipeline.CommitteeOf(2)));
            Assert.True(locked.At < pipeline.Timetable.SlotStart(2) + pipeline.Setup.Chunk, $"silo {silo} hears of it at {locked.At}");
            ReplicaEvent.StatusChanged[] changes = [.. pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>()];
            Assert.Contains(changes, change => change.Change.Status is TransactionStatus.Locked { Place.Slot: 2 });
            Assert.Contains(pipeline.Events(silo), happened => happened is ReplicaEvent.TipMoved { Tip: Tip.Locked });
        }
    });

    [Fact]
    public void A_locked_checkpoint_that_its_proposer_does_not_post_stays_in_the_chain_and_lands_late() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        pipeline.Lose = static message => message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) } && message.Argument(0) is CheckpointCertificate { Slot: 2 };

        // Otherwise the others would post it in the second slot of its window.
        await pipeline.UntilSlot(4);
        pipeline.Chain.IsCongested = true;
        await pipeline.Delay(pipeline.Timetable.InclusionEnd(2) - pipeline.Now);
        pipeline.Chain.IsCongested = false;
        await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot == 3), TimeSpan.FromMinutes(2), "the slot after it on L1");
        L1Update.Block late = pipeline.L1.Blocks.Single(block => block.Changes.OfType<RollupChange.CheckpointLanded>().Any(landed => landed.Header.Slot == 2));
        Assert.True(late.Timestamp >= pipeline.Timetable.InclusionEnd(2), $"slot 2 lands at {late.Timestamp}");
        await pipeline.SettleAsync();
        AssertKept(pipeline);
    });

    [Fact]
    public void What_is_locked_after_it_was_given_up_lands_from_those_who_attested_it_where_its_grains_have_lost_it() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        bool isGivenUp = false;
        pipeline.Lose = message => message switch
        {
            { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) } => message.Argument(0) is CheckpointCertificate { Slot: 2 },
            { Interface: nameof(IValidatorGrain), Method: nameof(IValidatorGrain.Lock) } => !isGivenUp && message.Argument(0) is CheckpointProposal { Header.Slot: 2 },
            { Interface: nameof(IChunkGrain), Method: nameof(IChunkGrain.Pull) } => isGivenUp,
            _ => false,
        };
        await pipeline.Until(
            () => Enumerable.Range(0, 3).All(silo => pipeline.Events(silo).Any(static happened => happened is ReplicaEvent.Pruned { Slot: 2 })), TimeSpan.FromMinutes(2), "slot 2 given up");
        isGivenUp = true;
        await pipeline.Until(() => pipeline.Landed().Any(static landed => landed.Header.Slot == 2), TimeSpan.FromMinutes(2), "slot 2 on L1");
        await pipeline.SettleAsync();
    });

    [Fact]
    public void A_member_that_alone_attested_a_checkpoint_does_not_hold_up_the_next_epoch() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(10);
            Address alone = pipeline.ProposerOf(3);
            pipeline.Lose = message => IsPublicationOf(3, message)
                || (message is { Interface: nameof(IValidatorGrain), Method: nameof(IValidatorGrain.Attest) }
                    && message.Argument(0) is CheckpointToAttest { Proposal.Header.Slot: 3 }
                    && !message.Target.ToString().EndsWith(alone.ToString(), StringComparison.Ordinal));
            await pipeline.UntilSlot(9);
            ulong[] landed = [.. pipeline.Landed().Select(checkpoint => checkpoint.Header.Slot)];
            Assert.DoesNotContain(3UL, landed);
            Assert.Contains(6UL, landed);
            await pipeline.SettleAsync();
        },
        new PipelineSetup { EpochSlots = 4 });

    [Theory]
    [InlineData(1, 2, 3UL)]
    [InlineData(2, 2, 4UL)]
    [InlineData(2, 4, 3UL)]
    [InlineData(2, 32, 3UL)]
    public void A_checkpoint_that_all_attested_and_nobody_counted_holds_up_nothing_once_L1_takes_it_no_more(int window, int epochSlots, ulong lost) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(10);
            pipeline.Lose = AttestationsOf(lost);
            await pipeline.UntilSlot(lost + 7);
            Assert.Equal(pipeline.Validators.Length, pipeline.Signed.Count(signed => signed.Duty == Duty.CheckpointAttestation(lost, AttestationKind.Executed)));
            ulong[] landed = [.. pipeline.Landed().Select(checkpoint => checkpoint.Header.Slot)];
            Assert.DoesNotContain(lost, landed);
            Assert.Contains(lost + 3, landed);
            Assert.Contains(lost + 4, landed);
            await pipeline.SettleAsync();
        },
        new PipelineSetup { InclusionWindow = window, EpochSlots = epochSlots });

    [Fact]
    public void A_member_says_the_same_of_a_slot_that_it_has_entered_when_its_attestation_has_lapsed() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(10);
        pipeline.Lose = AttestationsOf(3);
        IValidatorGrain member = pipeline.Grains.Validator(pipeline.Validators[0]);
        await pipeline.Delay(pipeline.Settings.Timetable.Consensus.AttestationDeadline(3) - pipeline.Now + TimeSpan.FromMilliseconds(1));
        EntryReply first = await member.Enter(4);
        Assert.Equal((4UL, ""), (first.UnlockedFrom, first.Reason));

        await pipeline.UntilSlot(6);
        EntryReply again = await member.Enter(4);
        Assert.Equal(first.UnlockedFrom, again.UnlockedFrom);
        Assert.Equal(first.Signature, again.Signature);
    });

    [Fact]
    public void A_member_whose_answer_came_too_late_gives_it_again_although_the_next_slot_has_begun() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        await pipeline.Until(() => pipeline.Signed.Count(static signed => signed.Duty is { Slot: 3, Kind: MessageKind.ChunkAttestation }) >= pipeline.Validators.Length, TimeSpan.FromMinutes(2));
        CheckpointProposal checkpoint = (await pipeline.Grains.Slot(2).View())!.Proposal!;
        ExecutedBlock last = pipeline.Chunks(0, 2)[^1];
        foreach (IValidatorGrain member in pipeline.Validators.Select(address => pipeline.Grains.Validator(address)))
        {
            Assert.Equal(checkpoint.Header.Hash, (await member.Attest(new CheckpointToAttest(checkpoint, IsValid: true))).Attestation?.CheckpointHash);
            Assert.Equal(last.Proposal!.Header.Hash, (await member.Attest(new ChunkToAttest(last.Proposal, last.Hash, ChunkVerdict.Valid))).Attestation?.ChunkHash);
        }
    });

    [Fact]
    public void The_chunks_of_a_slot_that_is_not_on_L1_are_served_while_it_can_be_locked() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        pipeline.Lose = static message => message is { Interface: nameof(IValidatorGrain), Method: nameof(IValidatorGrain.Lock) } or { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) };
        await pipeline.UntilSlot(6);
        Assert.Empty(pipeline.Landed());
        Assert.NotNull((await pipeline.Grains.Chunk(0, 0).Pull())?.Certificate);
        await pipeline.SettleAsync(slots: 12);
    });

    [Fact]
    public void After_ten_minutes_without_L1_what_was_locked_lands_and_the_chain_goes_on_from_it() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            await pipeline.Until(() => pipeline.Events(0).Any(static happened => happened is ReplicaEvent.CheckpointLocked), TimeSpan.FromMinutes(2), "a lock");
            CheckpointHeader locked = pipeline.Events(0).OfType<ReplicaEvent.CheckpointLocked>().First().Certificate.Checkpoint;
            await pipeline.Context.Delay(TimeSpan.FromMinutes(10));
            Assert.Equal(locked.Hash, (await pipeline.Grains.Slot(locked.Slot).View())?.Certificate?.CheckpointHash);
            pipeline.EndL1Faults();
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot > locked.Slot + 10), TimeSpan.FromMinutes(5), "later slots on L1");
            Assert.Contains(pipeline.Landed(), landed => landed.Header == locked);
        },
        new PipelineSetup { L1 = new SimulatedL1Options { Lost = 1 } });

    [Fact]
    public void Where_a_lock_obliges_to_nothing_nobody_is_accused_of_passing_one_by() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            pipeline.Lose = static message => message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) } && message.Argument(0) is CheckpointCertificate { Slot: 2 };
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot > 3), TimeSpan.FromMinutes(4), "a slot on L1 that passes by slot 2");
            Assert.Contains(pipeline.Events(0), happened => happened is ReplicaEvent.CheckpointLocked { Certificate.Checkpoint.Slot: 2 });
            await pipeline.UntilSlot(pipeline.Landed().Max(landed => landed.Header.Slot) + 2);
            Assert.Empty(await pipeline.Grains.Slasher().Faults());
        },
        new PipelineSetup { ContractVersion = 1 });

    [Fact]
    public void Members_refuse_what_passes_their_lock_by() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        await pipeline.UntilSlot(3, pipeline.Setup.Chunk);
        await pipeline.Until(() => pipeline.Events(0).OfType<ReplicaEvent.CheckpointLocked>().Any(held => held.Certificate.Checkpoint.Slot == 2), what: "the lock on slot 2");
        Address bad = pipeline.ProposerOf(3);
        pipeline.Invariants.Misbehaving.Add(bad);
        ExecutedBlock below = pipeline.Replica(0).View.Recent.Last(block => block.Slot == 1);
        ChunkProposal chunk = ForgedChunks.On(below, pipeline, 3, static header => header, isLast: true);
        foreach (Address member in pipeline.Validators)
        {
            AttestReply<ChunkAttestation> reply = await pipeline.Grains.Validator(member).Attest(new ChunkToAttest(chunk, chunk.Header.Block.ComputeHash(), ChunkVerdict.Valid));
            Assert.Equal((null, nameof(LockRefusal.BelowLock)), (reply.Attestation, reply.Reason));
        }
    });

    [Fact]
    public void A_checkpoint_that_comes_early_waits_for_the_lock_on_its_parent_for_half_a_slot() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);
        pipeline.Lose = static message => message is { Interface: nameof(IValidatorGrain), Method: nameof(IValidatorGrain.Lock) } or { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) };
        await pipeline.UntilSlot(3, pipeline.Setup.Slot / 3);
        CheckpointProposal parent = (await pipeline.Grains.Slot(2).View())!.Proposal!;
        CheckpointHeader below = parent.Header;
        CheckpointHeader header = new(
            3, below.Hash, below.FirstBlock, below.Chunks, below.ChunksHash, below.BlockHash, below.StateRoot, below.InHash, below.OutHash, below.Timestamp, below.FeeRecipient, below.GasUsed);

        // Not valid, so that it is never signed: the reason tells how far it came.
        CheckpointToAttest early = new(new CheckpointProposal(parent.Context, header, parent.Signature, null), IsValid: false);
        IValidatorGrain member = pipeline.Grains.Validator(pipeline.Validators[0]);
        Assert.Equal(nameof(LockRefusal.TooEarly), (await member.Attest(early)).Reason);
        await pipeline.UntilSlot(3, pipeline.Setup.Slot * 0.6);
        Assert.NotEqual(nameof(LockRefusal.TooEarly), (await member.Attest(early)).Reason);
    });

    [Fact]
    public void A_slot_that_all_have_left_without_a_lock_vote_does_not_hold_up_the_chain() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);
            pipeline.Lose = static message =>
                message.Method is nameof(IValidatorGrain.Lock) or nameof(IPublisherGrain.Queue);
            await pipeline.UntilSlot(4, pipeline.Setup.Slot / 2);
            Assert.NotNull((await pipeline.Grains.Slot(3).View())?.Certificate);
            await pipeline.UntilSlot(6);

            pipeline.Lose = null;
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot > 3), what: "a later slot");

            // The close of the window is settled when slot 7 begins, which is in the window of slot 6.
            Assert.InRange(pipeline.Landed().First(landed => landed.Header.Slot > 3).Header.Slot, 6UL, 8UL);
        });

    private static void AssertKept(SimulatedPipeline pipeline)
    {
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            Assert.DoesNotContain(pipeline.Events(silo), happened => happened is ReplicaEvent.Pruned or ReplicaEvent.StatusChanged { Change.Broken: not null });
        }
    }

    /// <summary>The attestations of a slot's checkpoint, and the prefix that would land in its place.</summary>
    private static Func<SimulatedMessage, bool> AttestationsOf(ulong slot) => message => IsPublicationOf(slot, message)
        || (message is { Interface: nameof(ISlotGrain), Method: nameof(ISlotGrain.Attest) }
            && message.Argument(0) is ImmutableArray<CheckpointAttestation> and [var first, ..] && first.Slot == slot);

    private static bool IsPublicationOf(ulong slot, SimulatedMessage message) =>
        message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) }
        && message.Argument(0) is CheckpointCertificate certificate && certificate.Slot == slot;
}
