using Cloud.Consensus.Members;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A reorganisation of L1 costs no stake, and does not stop the chain for good.</summary>
[Trait("Category", "Simulation")]
public sealed class ReorgScenarios
{
    // Twelve L1 blocks, which are three slots, can be reorganised.
    private static readonly PipelineSetup Setup = new PipelineSetup
    {
        L1 = new SimulatedL1Options { FinalityDepth = 12 },
    }.On(SimulatedTransport.Local);

    private static readonly PipelineSetup Version2 = Setup with { ContractVersion = 2 };

    /// <summary>Only version 2 takes stake for that.</summary>
    [Fact]
    [Trait("Contract", "2")]
    public void Restored_keys_do_not_skip_a_forgotten_lock_that_a_reorganisation_brings_into_its_window() =>
        PipelineTest.Run(RestoreAndReorganiseAsync, Version2);

    [Fact]
    public void The_judge_finds_the_broken_lock_of_keys_that_sign_on_after_a_restore() => Assert.Contains(
        "skips its lock of slot 3",
        PipelineSimulation.Run(1, Version2 with { Defect = PlantedDefect.RestoreSignsOn }, RestoreAndReorganiseAsync)
            .Describe(),
        StringComparison.Ordinal);

    [Fact]
    public void A_key_does_not_vote_to_lock_a_checkpoint_that_skips_its_lock() => PipelineTest.Run(
        async pipeline =>
        {
            CheckpointHeader locked = await LockWithoutL1Async(pipeline, 3);
            CheckpointProposal proposal = (await pipeline.Grains.Slot(3).View())!.Proposal!;
            CheckpointHeader sibling = new(
                4, locked.Parent, locked.FirstBlock, locked.Chunks, locked.ChunksHash, locked.BlockHash,
                locked.StateRoot, locked.InHash, locked.OutHash, locked.Timestamp, locked.FeeRecipient, locked.GasUsed);

            AttestReply<CheckpointAttestation> reply = await pipeline.Grains.Validator(pipeline.Validators[0])
                .Lock(new CheckpointProposal(proposal.Context, sibling, proposal.Signature, null), [Hash256.Zero]);

            Assert.Equal((null, true), (reply.Attestation, reply.MayRetry));
            await pipeline.SettleAsync();
        },
        Setup);

    [Theory]
    [InlineData(false, 2, Traits = ["Contract", "2"])]
    [InlineData(true, 2, Traits = ["Contract", "2"])]
    [InlineData(false, 4)]
    [InlineData(true, 4)]
    public void A_lock_is_void_once_another_deposit_has_settled_in_the_place_of_its_own(bool restarts, int version) =>
        PipelineTest.Run(
            async pipeline =>
            {
                CheckpointHeader locked = await LoseLockedDepositAsync(pipeline);
                pipeline.Chain.Deposit(SimulatedPipeline.AddressOf(1), 2);
                await pipeline.Delay(pipeline.Setup.L1Slot * 11);
                Assert.Empty(Broken(pipeline));
                await RestartAsync();

                await pipeline.Until(
                    () => Broken(pipeline).Any(static reason => reason is BreakReason.DepositsReorged),
                    TimeSpan.FromMinutes(2),
                    "a broken promise");
                await RestartAsync();
                await pipeline.SettleAsync();

                Assert.All(Broken(pipeline), static reason => Assert.IsType<BreakReason.DepositsReorged>(reason));
                Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header == locked);
                Assert.Equal(pipeline.Chain.Inbox.InHash, pipeline.Landed().Last().Header.InHash);
                Assert.Empty(await pipeline.Grains.Slasher().Faults());

                async Task RestartAsync()
                {
                    if (restarts)
                    {
                        pipeline.Kill(0);
                        await pipeline.Restart(0);
                    }
                }
            },
            Setup with { ContractVersion = version });

    [Fact]
    public void A_displaced_deposit_is_noticed_after_its_block_has_gone_to_disk() => PipelineTest.Run(
        static async pipeline =>
        {
            pipeline.Load(2);
            await pipeline.UntilSlot(2);
            Address to = SimulatedPipeline.AddressOf(1);
            pipeline.Chain.Deposit(to, 1);
            CheckpointHeader locked = await LockWithoutL1Async(pipeline, 3);
            pipeline.L1.IsUnreachable = true;
            pipeline.L1.Displace(pipeline.Chain.DepositDepth, new InboxMessage(0, to, to, 2, 100_000, default));
            await pipeline.Until(
                () => pipeline.Replica(0).View.Parked.Any(static chunk => chunk.Slot == 3), TimeSpan.FromMinutes(3));

            await pipeline.SettleAsync();
            Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header == locked);
        },
        Setup with { Backlog = new BacklogRules(20, 22) });

    [Fact]
    public void A_node_that_has_only_the_blobs_of_a_lock_notices_that_its_deposit_is_displaced() => PipelineTest.Run(
        static async pipeline =>
        {
            await pipeline.UntilSlot(2);
            Address to = SimulatedPipeline.AddressOf(1);
            pipeline.Chain.Deposit(to, 1);
            CheckpointHeader locked = await LockWithoutL1Async(pipeline, 3);
            pipeline.Kill(0);
            pipeline.LoseReplica(0);
            pipeline.L1.Displace(pipeline.Chain.DepositDepth, new InboxMessage(0, to, to, 2, 100_000, default));
            await pipeline.Restart(0);
            await pipeline.Until(() => pipeline.Service<AgreementPulse>(0).Now?.Chain.Anchor.Hash == locked.Hash);

            await pipeline.SettleAsync();
            Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header == locked);
        },
        Setup);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lost_deposit_is_noticed_while_the_locks_below_it_wait_for_L1(bool isDisplaced) => PipelineTest.Run(
        async pipeline =>
        {
            await LockWithoutL1Async(pipeline, 2);
            Address to = SimulatedPipeline.AddressOf(1);
            pipeline.Chain.Deposit(to, 1);
            await pipeline.Until(() => pipeline.Replica(0).View.Locks[^1].Checkpoint.InHash != Hash256.Zero);
            CheckpointHeader lost = pipeline.Replica(0).View.Locks[^1].Checkpoint;
            if (isDisplaced)
            {
                pipeline.L1.Displace(pipeline.Chain.DepositDepth, new InboxMessage(0, to, to, 2, 100_000, default));
            }
            else
            {
                pipeline.L1.Rewrite(depth: 11);
                await pipeline.UntilSlot(lost.Slot + 7);
                Assert.Equal(lost, await pipeline.Replica(0).FindAwaitingDepositAsync(pipeline.Chain.Inbox));
                pipeline.Chain.Deposit(to, 2);
            }

            await pipeline.Until(
                () => pipeline.Replica(0).View.Locks is [.., var newest]
                    && newest.Checkpoint.InHash == pipeline.Chain.Inbox.InHash,
                pipeline.Setup.Slot * 8,
                "a lock with the deposit that L1 has");
            await pipeline.SettleAsync();
        },
        Setup with { Backlog = new BacklogRules(20, 22) });

    [Fact]
    public void A_lock_holds_while_its_deposit_can_be_mined_again() =>
        PipelineTest.Run(MineDepositAgainAsync, Setup);

    [Fact]
    public void The_chain_goes_on_when_a_locked_deposit_is_never_mined_again() => PipelineTest.Run(
        static async pipeline =>
        {
            CheckpointHeader locked = await LoseLockedDepositAsync(pipeline);

            // The keeper does not run here. It sends a deposit once its node names the checkpoint.
            while (await pipeline.Replica(0).FindAwaitingDepositAsync(pipeline.Chain.Inbox) != locked)
            {
                Assert.True(pipeline.Now < pipeline.Timetable.InclusionEnd(locked.Slot + 4), "No node asks for one.");
                await pipeline.L1.Changed;
            }

            pipeline.Chain.Deposit(SimulatedPipeline.AddressOf(2), 1);
            await pipeline.SettleAsync();
            Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header == locked);
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot > locked.Slot);
        },
        Setup);

    [Theory]
    [InlineData(SimulatedTransport.Clustered)]
    [InlineData(SimulatedTransport.Peers)]
    public void A_deposit_that_is_displaced_under_a_checkpoint_on_L1_is_consumed_once_at_its_new_place(
        SimulatedTransport transport) => PipelineTest.Run(
        static async pipeline =>
        {
            Address to = pipeline.Depositor;
            pipeline.Load(4);
            await pipeline.UntilSlot(2);
            pipeline.Chain.Deposit(to, 1);
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot == 3);
            CheckpointHeader displaced = pipeline.Landed().Last().Header;
            Assert.Equal(1UL, pipeline.Chain.Inbox.CountAt(displaced.InHash));

            pipeline.L1.Displace(pipeline.Chain.DepositDepth, new InboxMessage(0, to, to, 2, 100_000, default));
            await pipeline.SettleAsync();

            Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header == displaced);
            Assert.Contains(Broken(pipeline), static reason => reason is BreakReason.DepositsReorged { Slot: 3 });
            Assert.All(pipeline.Replicas.Values, replica =>
            {
                Assert.True(replica.View.Latest.State.TryGetAccount(in to, out Account account));
                Assert.Equal((UInt256)3, account.Balance);
            });
        },
        new PipelineSetup { L1 = Setup.L1 }.On(transport));

    [Fact]
    public void A_slot_gets_its_late_lock_although_its_child_was_signed_off_and_is_ruled_out() => PipelineTest.Run(
        static async pipeline =>
        {
            Address to = pipeline.Depositor;
            pipeline.RefuseToSign = static (_, duty) => duty.Slot >= 2
                && (duty.Attestation == AttestationKind.Locked || duty.Kind == MessageKind.CheckpointPublication);
            pipeline.Load(4);
            await pipeline.UntilSlot(2);
            pipeline.Chain.Deposit(to, 1);
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot == 1);
            pipeline.Chain.IsCongested = true;
            await pipeline.UntilSlot(4, TimeSpan.FromSeconds(1));
            pipeline.L1.Displace(pipeline.Chain.DepositDepth, new InboxMessage(0, to, to, 2, 100_000, default));
            await pipeline.Until(() => Broken(pipeline).Any(static one => one is BreakReason.DepositsReorged));

            await pipeline.SettleAsync();
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == 2);
        },
        new PipelineSetup { L1 = Setup.L1 });

    [Fact]
    [Trait("Contract", "2")]
    public void On_version_2_a_deposit_that_is_mined_again_costs_no_promise() =>
        PipelineTest.Run(MineDepositAgainAsync, Version2);

    [Fact]
    public void A_lock_is_void_once_a_checkpoint_that_it_skips_has_settled() => PipelineTest.Run(
        async pipeline =>
        {
            // The late publication of slot 3 waits in L1's pool, while restored keys lock another child of slot 2.
            CheckpointHeader forgotten = await LockWithoutL1Async(pipeline, 3);
            await pipeline.UntilSlot(7);
            await pipeline.Restores.MoveAsync();
            await pipeline.Until(
                () => pipeline.Replica(0).View.Locks.Any(static held => held.Checkpoint.Slot > 7),
                TimeSpan.FromMinutes(3));

            await pipeline.SettleAsync();
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot > forgotten.Slot, TimeSpan.FromMinutes(2));
            Assert.Contains(pipeline.Landed(), landed => landed.Header == forgotten);
        },
        Setup);

    [Theory]
    [InlineData(PlantedDefect.None, false)]
    [InlineData(PlantedDefect.IgnoresCalls, true)]
    public void Restored_keys_pay_for_a_called_checkpoint_only_if_they_publish_past_it(PlantedDefect defect, bool pays)
    {
        PipelineSetup setup = Setup with { Defect = defect };
        SimulationOutcome outcome = PipelineSimulation.Run(1, setup, static async pipeline =>
        {
            CheckpointHeader called = await LockWithoutL1Async(pipeline, 3);
            await pipeline.Restores.MoveAsync();
            await pipeline.UntilSlot(6, pipeline.Setup.Slot / 2);
            pipeline.Chain.IsCongested = false;
            pipeline.Chain.Call(called);
            await pipeline.UntilSlot(15);
            Assert.Equal(1, pipeline.Chain.Calls);
        });

        Assert.True(outcome.HasPassed != pays, outcome.Describe());
        Assert.Equal(pays, outcome.Describe().Contains("withholds the called slot 3", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, false, Traits = ["Contract", "3"])]
    [InlineData(4, true)]
    public void A_call_for_lost_data_holds_the_chain_for_its_window_and_on_version_3_for_longer(
        int version, bool goesOn) => PipelineTest.Run(
        async pipeline =>
        {
            // The lock is known, but no posting of it waits in L1's pool.
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot == 2);
            pipeline.L1.IsUnreachable = true;
            await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(static held => held.Checkpoint.Slot == 3));
            CheckpointHeader called = pipeline.Replica(0).View.Locks[^1].Checkpoint;
            await pipeline.Restores.MoveAsync();
            await pipeline.UntilSlot(6, pipeline.Setup.Slot / 2);
            pipeline.L1.IsUnreachable = false;
            pipeline.Chain.Call(called);
            await pipeline.UntilSlot(15);

            Assert.Equal((1, goesOn ? 1 : 0), (pipeline.Chain.Calls, pipeline.Chain.PassedCalls));
            Assert.Equal(goesOn, pipeline.Chain.Tip?.Slot > called.Slot);
        },
        Setup with { ContractVersion = version });

    /// <summary>Why transactions have left the chain.</summary>
    private static IEnumerable<BreakReason> Broken(SimulatedPipeline pipeline) => pipeline.Events(0)
        .OfType<ReplicaEvent.StatusChanged>()
        .Where(static changed => changed.Change.Status is TransactionStatus.Pending or TransactionStatus.Dropped)
        .Select(static changed => changed.Change.Broken)
        .OfType<BreakReason>();

    /// <summary>Lets a slot be locked, and keeps it and all later ones from L1.</summary>
    private static async Task<CheckpointHeader> LockWithoutL1Async(SimulatedPipeline pipeline, ulong slot)
    {
        await pipeline.Until(() => pipeline.Chain.Tip?.Slot == slot - 1);
        pipeline.Chain.IsCongested = true;
        await pipeline.Until(() => pipeline.Replica(0).View.Locks.Any(held => held.Checkpoint.Slot == slot));
        return pipeline.Replica(0).View.Locks.Single().Checkpoint;
    }

    private static async Task RestoreAndReorganiseAsync(SimulatedPipeline pipeline)
    {
        // With the planted defect, a skip of a forgotten commit would end the run before the lock is broken.
        pipeline.Invariants.Judge.JudgesSkips = pipeline.Setup.Defect == PlantedDefect.None;
        CheckpointHeader forgotten = await LockWithoutL1Async(pipeline, 3);
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        await pipeline.Restores.MoveAsync();

        // By now L1 has closed the windows of all slots that the keys may have signed, but none of that is settled.
        await pipeline.UntilSlot(8, pipeline.Setup.Slot / 4);
        pipeline.Chain.IsCongested = false;
        pipeline.L1.Rewrite(depth: 11);
        Assert.Contains(forgotten, pipeline.Chain.PostedInTime);
        pipeline.Invariants.CheckNow();
        await pipeline.Until(() => pipeline.Chain.Tip?.Slot > 8, what: "a checkpoint after the restore");
    }

    private static async Task MineDepositAgainAsync(SimulatedPipeline pipeline)
    {
        CheckpointHeader locked = await LoseLockedDepositAsync(pipeline);
        await pipeline.UntilSlot(locked.Slot + 10);
        Assert.Equal(locked.Parent, pipeline.Chain.Tip?.PayloadHash);
        pipeline.Chain.Deposit(SimulatedPipeline.AddressOf(1), 1);
        await pipeline.SettleAsync();
        pipeline.Invariants.CheckNow();
        Assert.Contains(pipeline.Landed(), landed => landed.Header == locked);
        Assert.Empty(Broken(pipeline));
    }

    /// <summary>Slot 3 is locked with a deposit of 1 wei, and L1 takes that deposit back.</summary>
    private static async Task<CheckpointHeader> LoseLockedDepositAsync(SimulatedPipeline pipeline)
    {
        pipeline.Load(4);
        await pipeline.UntilSlot(2);
        pipeline.Chain.Deposit(SimulatedPipeline.AddressOf(1), 1);
        CheckpointHeader locked = await LockWithoutL1Async(pipeline, 3);
        Assert.NotEqual(Hash256.Zero, locked.InHash);

        pipeline.Chain.IsCongested = false;
        pipeline.L1.Rewrite(depth: 10);
        Assert.Equal(0UL, pipeline.Chain.Inbox.Count);
        return locked;
    }
}
