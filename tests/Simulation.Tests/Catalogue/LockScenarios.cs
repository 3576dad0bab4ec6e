using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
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
    public void All_six_chunks_get_to_L1_although_two_of_four_members_refuse_the_last_three() => PipelineTest.Run(
        async pipeline =>
        {
            Address[] refusing = [.. pipeline.Validators.Remove(pipeline.ProposerOf(2)).Take(2)];
            pipeline.RefuseToSign = (validator, duty) =>
                refusing.Contains(validator) && duty is { Kind: MessageKind.ChunkAttestation, Slot: 2, Chunk: >= 3 };
            pipeline.Load(24);
            await pipeline.UntilSlot(5);

            Assert.Equal(6U, Assert.Single(pipeline.Landed(), landed => landed.Header.Slot == 2).Header.Chunks);
            await pipeline.SettleAsync();
            pipeline.AssertKept();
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
        pipeline.AssertKept();
    });

    [Fact]
    public void What_is_locked_late_lands_from_those_who_executed_it_where_its_grains_have_lost_it() =>
        PipelineTest.Run(async pipeline =>
        {
            pipeline.Load(8);
            bool isLate = false;
            pipeline.Lose = message => IsPublicationOf(2, message) || message switch
            {
                { Interface: nameof(IValidatorGrain), Method: nameof(IValidatorGrain.Lock) } =>
                    !isLate && message.Argument(0) is CheckpointProposal { Header.Slot: 2 },
                { Interface: nameof(IChunkGrain), Method: nameof(IChunkGrain.Pull) } => isLate,
                _ => false,
            };
            await pipeline.UntilSlot(6);
            isLate = true;

            await pipeline.Until(() => pipeline.Landed().Any(static landed => landed.Header.Slot == 2));
            await pipeline.SettleAsync();
            pipeline.AssertKept();
        });

    [Fact]
    public void A_checkpoint_that_one_member_alone_signs_off_in_its_epoch_lands_in_the_next() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(10);
            pipeline.RefuseToSign = (key, duty) =>
                key != pipeline.ProposerOf(3) && duty == Duty.CheckpointAttestation(3, AttestationKind.Executed);
            await pipeline.UntilSlot(6);
            pipeline.RefuseToSign = null;
            await pipeline.UntilSlot(9);

            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == 3);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == 6);
            await pipeline.SettleAsync();
            pipeline.AssertKept();
        },
        new PipelineSetup { EpochSlots = 4 });

    [Theory]
    [InlineData(1, 2, 3UL)]
    [InlineData(2, 2, 4UL)]
    [InlineData(2, 4, 3UL)]
    [InlineData(2, 32, 3UL)]
    public void A_checkpoint_whose_sign_offs_nobody_counts_during_its_window_lands_late(
        int window, int epochSlots, ulong lost) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(10);
            pipeline.Lose = message =>
                message.ToCount().Any(one => one is CheckpointAttestation signOff && signOff.Slot == lost);
            await pipeline.Delay(pipeline.Timetable.InclusionEnd(lost) - pipeline.Now);
            Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header.Slot == lost);
            pipeline.Lose = null;
            await pipeline.UntilSlot(lost + 7);

            Assert.Superset(
                new HashSet<ulong> { lost, lost + 3, lost + 4 },
                pipeline.Landed().Select(static landed => landed.Header.Slot).ToHashSet());
            await pipeline.SettleAsync();
            pipeline.AssertKept();
        },
        new PipelineSetup { InclusionWindow = window, EpochSlots = epochSlots });

    [Fact]
    public void A_member_whose_answer_came_too_late_gives_it_again_although_the_next_slot_has_begun() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(8);
        await pipeline.Until(() => pipeline.Signed.Count(static signed => signed.Duty is { Slot: 3, Kind: MessageKind.ChunkAttestation }) >= pipeline.Validators.Length, TimeSpan.FromMinutes(2));
        ExecutedBlock last = pipeline.Chunks(0, 2)[^1];
        foreach (IValidatorGrain member in pipeline.Validators.Select(address => pipeline.Grains.Validator(address)))
        {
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
    [Trait("Contract", "1")]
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
        pipeline.Withhold(3);
        await pipeline.UntilSlot(3, pipeline.Setup.Chunk);
        await pipeline.Until(() => pipeline.Events(0).OfType<ReplicaEvent.CheckpointLocked>().Any(held => held.Certificate.Checkpoint.Slot == 2), what: "the lock on slot 2");

        ExecutedBlock below = pipeline.Replica(0).View.Recent.Last(block => block.Slot == 1);
        CheckpointHeader parent = pipeline.Landed().Single(static landed => landed.Header.Slot == 1).Header;
        (CheckpointHeader header, ChunkProposal chunk) = ForgedChunks.SlotOn(below, parent, pipeline, 3);
        await pipeline.ProposeAsync(header, chunk, previous: null);
        await pipeline.ProposeAsync(header, chunk, new ViewId(1, parent.Chunks - 1));
        await pipeline.UntilSlot(5);

        Assert.DoesNotContain(
            pipeline.Signed, static one => one.Duty is { Slot: 3, Kind: MessageKind.ChunkAttestation });
        await pipeline.SettleAsync();
    });

    [Fact]
    public void Slots_whose_lock_votes_come_after_their_windows_all_land() => PipelineTest.Run(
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

            Assert.Equal<ulong>([0, 1, 2, 3, 4], pipeline.Landed().Select(static one => one.Header.Slot).Take(5));
            pipeline.AssertKept();
        });

    private static bool IsPublicationOf(ulong slot, SimulatedMessage message) =>
        message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) }
        && message.Argument(0) is CheckpointCertificate certificate && certificate.Slot == slot;
}
