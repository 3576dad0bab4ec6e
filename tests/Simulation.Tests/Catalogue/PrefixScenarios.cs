using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Certified chunks reach L1 without a further round, and a lock always wins over such a prefix.</summary>
[Trait("Category", "Simulation")]
public sealed class PrefixScenarios
{
    private const ulong Slot = 2;

    private static readonly PipelineSetup Setup = new()
    {
        Chunk = TimeSpan.FromSeconds(2),
        L1Slot = TimeSpan.FromSeconds(2),
        Backlog = new(20, 22),
    };

    [Theory]
    [InlineData(SimulatedTransport.Local, false)]
    [InlineData(SimulatedTransport.Local, true)]
    [InlineData(SimulatedTransport.Clustered, false)]
    [InlineData(SimulatedTransport.Peers, false)]
    public void Members_fall_silent_after_three_certified_chunks_and_these_three_land(
        SimulatedTransport transport, bool restarts) => PipelineTest.Run(
        async pipeline =>
        {
            ExecutedBlock[] certified = await FallSilentAsync(pipeline);
            if (restarts)
            {
                pipeline.Kill(0);
                await pipeline.Restart(0);
            }

            await pipeline.UntilSlot(Slot + 4);
            RollupChange.CheckpointLanded landed = pipeline.Landed().Last();
            Assert.True(landed.IsPrefix);
            Assert.Equal(
                (Slot, 3U, certified[^1].Hash), (landed.Header.Slot, landed.Header.Chunks, landed.Header.BlockHash));
            Assert.Null((await pipeline.Grains.Slot(Slot).View())!.Certificate);

            // The members return, and the chain goes on from the prefix.
            await pipeline.SettleAsync();
            Assert.Contains(pipeline.Landed(), next => next.Header.Parent == landed.Header.Hash);
            await pipeline.Until(
                () => pipeline.Replica(0).View.SettledSlot > Slot, pipeline.Setup.Slot * 3, "the next one settling");
            Hash256[] promised = [.. certified.SelectMany(static block => block.Transactions).Select(one => one.Hash)];
            Assert.NotEmpty(promised);
            Assert.DoesNotContain(
                Changes(pipeline), one => one.Broken is not null && promised.Contains(one.Transaction));
        },
        Setup.On(transport));

    [Fact]
    public void On_contract_version_2_the_three_chunks_are_lost() => PipelineTest.Run(
        async pipeline =>
        {
            await FallSilentAsync(pipeline);
            await pipeline.UntilSlot(Slot + 4);
            Assert.Equal(Slot - 1, pipeline.Landed().Last().Header.Slot);
        },
        Setup with { ContractVersion = 2 });

    [Fact]
    public void The_first_slot_after_one_without_a_checkpoint_has_prefixes_too() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(24);
            pipeline.Withhold(Slot);
            await pipeline.UntilSlot(Slot + 2);
            CheckpointPublication? prefix = await CertifiedPrefixes.FindAsync(pipeline, 0, Slot + 1, length: 2);
            Assert.Equal(pipeline.Landed().Last().Header.Hash, prefix?.Header.Parent);
            Assert.Equal(Slot - 1, pipeline.Landed().Last().Header.Slot);
        },
        Setup);

    [Fact]
    public void A_member_keeps_its_vote_in_a_skipped_slot_until_a_quorum_has_attested_a_later_chunk() =>
        PipelineTest.Run(
            async pipeline =>
            {
                // To the other two members it looks the same if the silent ones certify a checkpoint of that slot.
                Address[] silent = [.. pipeline.Validators.Where(one => one != pipeline.ProposerOf(Slot + 1)).Take(2)];
                pipeline.Load(24);
                pipeline.Withhold(Slot);
                Func<Address, Duty, bool> isWithheld = pipeline.RefuseToSign!;
                pipeline.RefuseToSign =
                    (member, duty) => isWithheld(member, duty) || (duty.Slot > Slot && silent.Contains(member));
                await pipeline.UntilSlot(Slot + 2);

                Duty[] signed = [.. pipeline.Signed.Select(static one => one.Duty)];
                Assert.Contains(signed, static duty => duty is { Kind: MessageKind.ChunkAttestation, Slot: Slot + 1 });
                Assert.DoesNotContain(signed, static duty => duty.Slot == Slot + 1 && duty.Attestation.IsPrefix());
            },
            Setup);

    [Fact]
    public void A_prefix_costs_no_write_and_is_signed_at_the_same_time_as_its_chunk()
    {
        Assert.Equal(CountWrites(isVersion3: false), CountWrites(isVersion3: true));

        static int CountWrites(bool isVersion3)
        {
            int writes = 0;
            int counted = 0;
            PipelineSetup setup = Setup.On(SimulatedTransport.Local) with
            {
                ContractVersion = isVersion3 ? 3 : 2,
                StorageOf = (_, inner) => new CountedStorage(
                    inner, state => writes += state is GrainStates.Ledger or GrainStates.Tally ? 1 : 0),
            };
            PipelineTest.Run(
                async pipeline =>
                {
                    pipeline.SignsAfter = static _ => TimeSpan.FromMilliseconds(20);
                    pipeline.Load(24);

                    // The first four chunks, after all that belongs to the slot before.
                    await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(1.5));
                    (writes, DateTimeOffset from) = (0, pipeline.Now);
                    await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(9));
                    counted = writes;
                    Assert.Equal(16, Times(static duty => duty.Kind == MessageKind.ChunkAttestation).Length);
                    Assert.Equal(
                        isVersion3 ? Times(static duty => duty.Kind == MessageKind.ChunkAttestation) : [],
                        Times(static duty => duty.Attestation.IsPrefix()));

                    DateTimeOffset[] Times(Func<Duty, bool> isWanted) =>
                        [.. pipeline.Signed.Where(one => one.At > from && isWanted(one.Duty)).Select(one => one.At)];
                },
                setup);
            return counted;
        }
    }

    [Fact]
    public void A_lock_replaces_the_prefix_that_its_proposer_has_published_and_no_promise_breaks() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Lose = IsPublication;
            CheckpointPublication prefix = await FindPrefixAsync(pipeline);
            pipeline.Chain.IsCongested = true;
            await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(static held => held.Checkpoint.Slot == Slot));
            pipeline.L1.SendFromOutside(prefix);
            pipeline.Chain.IsCongested = false;
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header == prefix.Header));

            // The chain goes on with its locks while the prefix sinks far below the depth that settles.
            pipeline.Chain.IsCongested = true;
            await pipeline.UntilSlot(Slot + 7);
            Assert.Equal(Slot - 1, pipeline.Replica(0).View.CheckpointedSlot);
            Assert.True(pipeline.Replica(0).View.Locks[^1].Checkpoint.Slot >= Slot + 5);
            await pipeline.SettleAsync();
            AssertReplaced(pipeline, prefix, by: Slot);
            Assert.DoesNotContain(Changes(pipeline), static change => change.Broken is not null);
        },
        Setup);

    [Theory]
    [InlineData(nameof(IValidatorGrain))]
    [InlineData(nameof(ISlotGrain))]
    public void A_lock_that_forms_long_after_the_prefix_has_landed_still_replaces_it(string deaf) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Lose = message => IsPublication(message) || (message.Interface == deaf && IsVote(message));
            CheckpointPublication prefix = await FindPrefixAsync(pipeline);
            pipeline.L1.SendFromOutside(prefix);
            await pipeline.UntilSlot(Slot + 6);
            Assert.Equal(prefix.Header, pipeline.Landed().Last().Header);
            pipeline.Kill(0);
            await pipeline.Restart(0);
            Assert.Equal(prefix.Header, pipeline.Replica(0).ReplaceablePrefix);
            await pipeline.SettleAsync();
            AssertReplaced(pipeline, prefix, by: Slot);
        },
        Setup);

    [Fact]
    public void A_prefix_whose_blobs_lack_its_data_gives_way_to_the_lock_of_a_later_slot() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.RefuseToSign = static (_, duty) => duty == Duty.CheckpointProposal(Slot);
            CheckpointPublication prefix = await FindPrefixAsync(pipeline);
            pipeline.L1.SendFromOutside(prefix, isReadable: false);
            await pipeline.UntilSlot(Slot + 7);
            AssertReplaced(pipeline, prefix, by: Slot + 2);
            await pipeline.SettleAsync();
        },
        Setup);

    [Fact]
    public void A_slot_keeps_no_prefix_certificate_as_that_of_its_checkpoint() => PipelineTest.Run(
        async pipeline =>
        {
            CheckpointPublication prefix = await FindPrefixAsync(pipeline);
            Assert.Null(await pipeline.Grains.Slot(Slot).Keep(prefix.Certificate!));
        },
        Setup);

    private static bool IsPublication(SimulatedMessage message) =>
        message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) }
        && message.Argument(0) is CheckpointCertificate { Slot: Slot };

    private static bool IsVote(SimulatedMessage message) => message.Method == nameof(IValidatorGrain.Lock)
        ? message.Argument(0) is CheckpointProposal { Header.Slot: Slot }
        : message.Argument(0)
            is ImmutableArray<CheckpointAttestation> and [{ Slot: Slot, Attestation: AttestationKind.Locked }, ..];

    private static IEnumerable<StatusChange> Changes(SimulatedPipeline pipeline) =>
        Enumerable.Range(0, pipeline.Setup.Silos).SelectMany(pipeline.Events)
            .OfType<ReplicaEvent.StatusChanged>().Select(static changed => changed.Change);

    /// <summary>Two of four members sign nothing more once three chunks of the slot are certified.</summary>
    private static async Task<ExecutedBlock[]> FallSilentAsync(SimulatedPipeline pipeline)
    {
        pipeline.Load(24);
        await pipeline.Until(() => pipeline.Events(0)
            .Any(static one => one is ReplicaEvent.ChunkCertified { Certificate: { Slot: Slot, Index: 2 } }));
        Address[] silent = [.. pipeline.Validators.Where(member => member != pipeline.ProposerOf(Slot)).Take(2)];
        pipeline.RefuseToSign = (member, _) => silent.Contains(member);
        await pipeline.Delay(pipeline.Setup.Chunk * 2);
        return [.. pipeline.Chunks(0, Slot).Take(3)];
    }

    /// <summary>The slot's first two chunks, while it is still being built.</summary>
    private static async Task<CheckpointPublication> FindPrefixAsync(SimulatedPipeline pipeline)
    {
        pipeline.Load(24);
        await pipeline.UntilSlot(Slot, pipeline.Setup.Slot * 0.75);
        CheckpointPublication? prefix = await CertifiedPrefixes.FindAsync(pipeline, 0, Slot, length: 2);
        Assert.Equal(2U, prefix?.Header.Chunks);
        return prefix!;
    }

    private static void AssertReplaced(SimulatedPipeline pipeline, CheckpointPublication prefix, ulong by)
    {
        RollupChange.CheckpointLanded[] rivals =
            [.. pipeline.Landed().Where(landed => landed.Header.Parent == prefix.Header.Parent)];
        Assert.Equal([(Slot, true), (by, false)], rivals.Select(static one => (one.Header.Slot, one.IsPrefix)));
        Assert.Equal(rivals[0].Number, rivals[1].Number);
    }
}
