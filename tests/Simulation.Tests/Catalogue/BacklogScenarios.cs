using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Time;
using Cloud.Replica.Events;
using Cloud.Replica.Head;
using Cloud.Replica.Ingress;
using Cloud.Replica.Options;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>The chain runs ahead of L1 on locked checkpoints, up to its bound.</summary>
[Trait("Category", "Simulation")]
public sealed class BacklogScenarios
{
    private static readonly PipelineSetup Short = new()
    {
        EpochSlots = 8,
        Backlog = new BacklogRules(12, 14),
    };

    // The timing and the bound of a rollup on Ethereum.
    private static readonly PipelineSetup Production = (Short with
    {
        Slot = TimeSpan.FromSeconds(72),
        Chunk = TimeSpan.FromSeconds(6),
        L1Slot = TimeSpan.FromSeconds(12),
        EpochSlots = 50,
        Backlog = new BacklogRules(50, 58),
        Budgets = LocalBudgets.Cluster with { FlashblockInterval = TimeSpan.FromMilliseconds(500) },
        Replica = new ReplicaOptions(),
        L1 = new SimulatedL1Options { FinalityDepth = 64 },
        IsolatesArguments = false,
    }).On(SimulatedTransport.Local);

    public enum Outage
    {
        Unreachable,
        BlobFeesAboveTheCeiling,
        NoBlocks,
    }

    [Theory]
    [InlineData(Outage.Unreachable)]
    [InlineData(Outage.BlobFeesAboveTheCeiling)]
    public void Thirty_minutes_without_L1_cost_no_flashblock_and_no_promise(Outage outage) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(perSlot: 144);
            await pipeline.UntilSlot(3);
            DateTimeOffset from = pipeline.Now;
            Begin(pipeline, outage);
            pipeline.Chain.Deposit(pipeline.Depositor, 1);
            await pipeline.Delay(TimeSpan.FromMinutes(30));
            Assert.InRange(pipeline.Replica(0).RunAhead!.Slots, 25UL, 28UL);

            pipeline.EndL1Faults();
            await pipeline.Delay(pipeline.Setup.Slot * 3);
            Assert.InRange(pipeline.Replica(0).RunAhead!.Slots, 0UL, 2UL);
            DateTimeOffset[] shown =
            [
                from,
                .. pipeline.Events(0).OfType<ReplicaEvent.FlashblockShown>().Select(static one => one.At)
                    .Where(at => at > from),
                pipeline.Now,
            ];
            (DateTimeOffset last, DateTimeOffset next) =
                shown.Zip(shown.Skip(1)).MaxBy(static gap => gap.Second - gap.First);
            Assert.True(
                next - last <= TimeSpan.FromSeconds(1),
                $"a gap of {next - last} from {last:mm:ss.fff}, in slot {pipeline.Timetable.BuildingSlotAt(last)}");

            await pipeline.SettleAsync();
            Assert.InRange(pipeline.Accepted.Count, 3_000, 5_000);
            Assert.Equal(pipeline.Chain.Inbox.InHash, pipeline.Landed().Last().Header.InHash);
            AssertNothingLost(pipeline);
        },
        Production);

    [Fact]
    public void After_an_hour_the_chain_rejects_transactions_with_the_reason_and_resumes_by_itself() =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(perSlot: 1);
                await pipeline.Until(() => pipeline.Chain.Tip?.Slot == 1, TimeSpan.FromMinutes(5));
                await pipeline.Delay(TimeSpan.FromSeconds(1));
                Begin(pipeline, Outage.Unreachable);
                RunAheadGuard guard = pipeline.Replica(0).RunAhead!;
                await pipeline.UntilSlot(51, pipeline.Setup.Slot / 2);
                Assert.Null(guard.FindStop());

                await pipeline.UntilSlot(52, TimeSpan.FromSeconds(1));
                Bytes transfer = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user: 0, nonce: 63);
                Assert.Equal(
                    new SubmitOutcome.WaitsForL1(new RunAheadStop.BacklogFull(OldestSlot: 2, MaxSlots: 50)),
                    await pipeline.Replica(0).SubmitAsync(transfer.Memory));
                await pipeline.UntilSlot(55);
                Assert.Equal(51UL, pipeline.Replica(0).View.Latest.Slot);
                Assert.Equal((53UL, 2UL), (guard.Slots, guard.OldestSlot));
                Assert.InRange(guard.Rejected, 2, 5);

                await pipeline.SettleAsync();
                Assert.NotNull(await pipeline.Submit(user: 1));
                Assert.Equal(0, pipeline.Invariants.Broken);
                Assert.Equal(52, pipeline.Landed().Count(static landed => landed.Header.Slot < 55));
            },
            Production with { Budgets = Production.Budgets with { FlashblockInterval = TimeSpan.FromSeconds(3) } });

    [Theory]
    [InlineData(Outage.Unreachable)]
    [InlineData(Outage.BlobFeesAboveTheCeiling)]
    [InlineData(Outage.NoBlocks)]
    public void A_cluster_runs_ahead_across_an_epoch_boundary_without_a_warning(Outage outage) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(perSlot: 4);
            await pipeline.UntilSlot(4);
            Begin(pipeline, outage);
            await pipeline.UntilSlot(12, pipeline.Setup.Slot / 2);
            Assert.All(pipeline.Replicas.Values, static node => Assert.Equal(12UL, node.RunAhead!.FirstUnlockedSlot));

            await pipeline.SettleAsync();
            AssertNothingLost(pipeline);
        },
        Short);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_backlog_outlives_a_silo_and_reaches_a_new_one_with_an_empty_disk(int silo) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(perSlot: 4);
            await pipeline.UntilSlot(4);
            Begin(pipeline, Outage.BlobFeesAboveTheCeiling);
            await pipeline.UntilSlot(9, pipeline.Setup.Slot / 2);
            pipeline.Kill(silo);
            pipeline.LoseDisk(silo);
            await pipeline.UntilSlot(11);
            await pipeline.Restart(silo);
            await pipeline.UntilSlot(14, pipeline.Setup.Slot / 2);
            Assert.All(
                pipeline.Replicas.Values,
                static node => Assert.Equal(
                    Enumerable.Range(4, 10).Select(static slot => (ulong)slot),
                    node.View.Locks.Select(static held => held.Checkpoint.Slot).Where(slot => slot >= 4)));

            await pipeline.SettleAsync();
            Assert.Equal(0, pipeline.Invariants.Broken);
        },
        Short.On(SimulatedTransport.Clustered));

    [Fact]
    public void A_node_that_starts_on_a_full_backlog_gets_two_slots_to_read_L1_before_it_rejects() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(2);
            Begin(pipeline, Outage.BlobFeesAboveTheCeiling);
            await pipeline.Until(() => pipeline.Replica(0).RunAhead!.FindStop() is not null, TimeSpan.FromMinutes(5));
            await pipeline.Delay(pipeline.Setup.Slot);
            pipeline.Kill(0);
            await pipeline.Restart(0);
            Assert.InRange(pipeline.Replica(0).View.Locks.Length, 3, int.MaxValue);
            Assert.Null(pipeline.Replica(0).RunAhead!.FindStop());

            await pipeline.Delay(2 * pipeline.Setup.Slot);
            Assert.IsType<RunAheadStop.BacklogFull>(pipeline.Replica(0).RunAhead!.FindStop());
            await pipeline.SettleAsync();
        },
        Short);

    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void A_slot_that_is_lost_in_a_backlog_is_skipped_without_L1(ulong lost) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(perSlot: 4);
            pipeline.Keys.Silent.Add((pipeline.ProposerOf(lost), lost));
            await pipeline.UntilSlot(4);
            Begin(pipeline, Outage.Unreachable);
            await pipeline.UntilSlot(12, pipeline.Setup.Slot / 2);
            Assert.Equal(
                Enumerable.Range(4, 8).Select(static slot => (ulong)slot).Where(slot => slot != lost),
                pipeline.Replica(0).View.Locks.Select(static held => held.Checkpoint.Slot).Where(slot => slot >= 4));

            await pipeline.SettleAsync();
            Assert.Equal(0, pipeline.Invariants.Broken);
        },
        Short);

    [Fact]
    public void Validators_refuse_a_checkpoint_beyond_the_bound() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(2);
            Begin(pipeline, Outage.BlobFeesAboveTheCeiling);
            await pipeline.Until(() => pipeline.Replica(0).RunAhead!.FindStop() is not null, TimeSpan.FromMinutes(5));
            ulong slot = pipeline.Timetable.BuildingSlotAt(pipeline.Now)!.Value;
            await pipeline.Until(() => pipeline.Replica(0).RunAhead!.FirstUnlockedSlot == slot);

            Assert.IsType<RunAheadStop.BacklogFull>(await ForgeAsync(pipeline, slot));
            await pipeline.SettleAsync();
        },
        Short);

    [Fact]
    public void A_chain_that_has_rested_goes_no_further_than_its_view_of_L1_can_vouch_for() => PipelineTest.Run(
        async pipeline =>
        {
            await RestUntilAsync(pipeline, 20, () => Begin(pipeline, Outage.Unreachable));

            // Slot 20 builds on an old checkpoint, so nothing is due in it. In slot 21 the unseen deposit is.
            await pipeline.UntilSlot(21, pipeline.Setup.Slot / 2);
            RunAheadGuard guard = pipeline.Replica(0).RunAhead!;
            Assert.Equal(20UL, guard.OldestSlot);
            Assert.Null(guard.FindStop());
            Assert.NotNull(await ForgeAsync(pipeline, 21));
            await pipeline.UntilSlot(25);
            guard.FindStop();
            await pipeline.UntilSlot(27);
            Assert.Equal(new RunAheadStop.L1Unseen(14), guard.FindStop());

            await pipeline.SettleAsync();
            Assert.Equal(pipeline.Chain.Inbox.InHash, pipeline.Landed().Last().Header.InHash);
        },
        Short);

    [Fact]
    public void Validators_refuse_a_slot_that_leaves_out_a_forced_message() => PipelineTest.Run(
        async pipeline =>
        {
            Assert.NotNull(await CensorAsync(pipeline));
            Assert.Contains(pipeline.Log, static line => line.Contains("out message 1", StringComparison.Ordinal));

            await pipeline.SettleAsync();
            Assert.Equal(pipeline.Chain.Inbox.InHash, pipeline.Landed().Last().Header.InHash);
        },
        Short);

    [Fact]
    public void The_invariant_finds_a_lock_that_omits_a_forced_message() => Assert.Contains(
        "slot 21 is unpostable: it omits forced message 1",
        PipelineSimulation
            .Run(1, Short with { Defect = PlantedDefect.IgnoresForcedInclusion, KeepsLog = true }, CensorAsync)
            .Describe(),
        StringComparison.Ordinal);

    private static void Begin(SimulatedPipeline pipeline, Outage outage)
    {
        pipeline.L1.IsUnreachable = outage == Outage.Unreachable;
        pipeline.Chain.IsCongested = outage == Outage.BlobFeesAboveTheCeiling;
        pipeline.Chain.IsHalted = outage == Outage.NoBlocks;
    }

    /// <summary>L1 has every slot, no promise is broken, and nothing has alarmed an operator.</summary>
    private static void AssertNothingLost(SimulatedPipeline pipeline)
    {
        ulong[] slots = [.. pipeline.Landed().Select(static landed => landed.Header.Slot)];
        Assert.Equal(Enumerable.Range(0, slots.Length).Select(static slot => (ulong)slot), slots);
        Assert.Equal(0, pipeline.Invariants.Broken);
        Assert.DoesNotContain(
            pipeline.Log,
            static line => line.Contains(" Warning ", StringComparison.Ordinal)
                || line.Contains(" Error ", StringComparison.Ordinal));
    }

    /// <summary>Nobody builds from slot 2 until a slot, and a deposit waits on L1 from slot 5 on.</summary>
    private static async Task RestUntilAsync(SimulatedPipeline pipeline, ulong slot, Action beforeDeposit)
    {
        for (ulong silent = 2; silent < slot; silent++)
        {
            pipeline.Keys.Silent.Add((pipeline.ProposerOf(silent), silent));
        }

        await pipeline.UntilSlot(5);
        beforeDeposit();
        pipeline.Chain.Deposit(pipeline.Depositor, 1);
        await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(-1));
    }

    /// <summary>Two proposers in a row leave a deposit out. The contract allows that only to the first.</summary>
    /// <returns>Why the members refuse the second.</returns>
    private static async Task<RunAheadStop?> CensorAsync(SimulatedPipeline pipeline)
    {
        await RestUntilAsync(pipeline, 20, static () => { });
        pipeline.Keys.Silent.Add((pipeline.ProposerOf(21), 21));
        Assert.Null(await ForgeAsync(pipeline, 20));
        await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(static held => held.Checkpoint.Slot == 20)
            || pipeline.Chain.Tip?.Slot == 20, pipeline.Setup.Chunk);
        return await ForgeAsync(pipeline, 21);
    }

    /// <summary>Proposes a slot without deposits on the newest block, past the proposer's own rules.</summary>
    /// <returns>Why no member has voted for it by the end of its frame; null if one has.</returns>
    private static async Task<RunAheadStop?> ForgeAsync(SimulatedPipeline pipeline, ulong slot)
    {
        pipeline.Keys.Silent.Add((pipeline.ProposerOf(slot), slot));
        await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(1));
        CheckpointHeader below =
            pipeline.Replica(0).View.Locks.LastOrDefault()?.Checkpoint ?? pipeline.Landed().Last().Header;
        (CheckpointHeader header, ChunkProposal chunk) =
            ForgedChunks.SlotOn(pipeline.Replica(0).View.Latest, below, pipeline, slot);
        await pipeline.ProposeAsync(header, chunk, pipeline.Replica(0).View.Views.Newest?.View);
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        RunAheadStop? stop = await pipeline.Replica(0).CheckRunAheadAsync(header);
        await pipeline.UntilSlot(slot + 1);
        Assert.Equal(
            stop is null,
            pipeline.Signed.Any(one => one.Duty.Slot == slot && one.Duty.Attestation == AttestationKind.Vote));
        return stop;
    }
}
