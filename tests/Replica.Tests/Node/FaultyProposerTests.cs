using Cloud.Ethereum.Blocks;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;
using Cloud.Replica.Verdicts;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Node;

/// <summary>What a proposer leaves behind in a node keeps that node from no later slot.</summary>
public sealed class FaultyProposerTests
{
    private static readonly Address User = Address.Parse("0x00000000000000000000000000000000000000de");

    private static readonly Inbox OneDeposit = Inbox.Empty.Add(new InboxMessage(1, User, User, 5, 21_000, default));

    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;

    public FaultyProposerTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Fact]
    public void Nobody_waits_for_the_seal_of_an_open_chunk_whose_deposit_L1_has_taken_back() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
            TestNode member = await TestNode.OpenAsync(_rollup, _time);
            for (ulong number = 100; number <= 103; number++)
            {
                L1Update.Block block = Block(number, number == 100 ? Inbox.Empty : OneDeposit);
                await Task.WhenAll(proposer.Node.L1MovedAsync(block), member.Node.L1MovedAsync(block));
            }

            await BuildAndShowAsync(proposer, member, slot: 1);
            Assert.Equal(new ViewId(1, 0), await FindOpenAsync(member));

            await member.Node.L1MovedAsync(new L1Update.Reorged(Block(100, Inbox.Empty).Id));
            Assert.Null(await FindOpenAsync(member));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_chunk_that_leaves_out_a_due_message_is_neither_sealed_nor_built_on_nor_adopted(bool hasBacklog) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode proposer = await OpenWithForcedInclusionAsync(hasBacklog);
            TestNode member = await OpenWithForcedInclusionAsync(hasBacklog);
            ChunkProposal parent = await proposer.BuildAsync(20, 0, isLast: true);
            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(parent));
            ChunkProposal censoring = await BuildAndShowAsync(proposer, member, slot: 21);
            Assert.Equal(new ViewId(21, 0), await FindOpenAsync(member));

            await member.Node.L1MovedAsync(Block(100, OneDeposit));
            Assert.Null(await FindOpenAsync(member));
            Assert.IsType<ParentChoice.ChunkOpen>(await member.Node.ChooseParentAsync(22));
            await member.Voting.ImportAsync([censoring]);
            Assert.Equal(20UL, member.Node.View.Latest.Slot);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slot_that_may_owe_a_message_from_unseen_L1_blocks_is_neither_built_nor_voted_for(bool hasBacklog) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await OpenWithForcedInclusionAsync(hasBacklog);
            await node.Node.L1MovedAsync(Block(100, Inbox.Empty));
            await node.BuildAsync(20, 0, isLast: true);
            Assert.IsType<ParentChoice.WaitsForL1>(await node.Node.ChooseParentAsync(21));

            await node.BuildAsync(21, 0, isLast: true);
            CheckpointHeader parent = node.Checkpoint(20);
            Proposal both =
                Proposal.Of(new ViewId(21, 0), null, [parent, node.Checkpoint(21, parent.Hash)], isLast: true);
            string? fault = await node.Voting.FindFaultAsync(both, 0);
            Assert.Contains("has seen no L1 block", fault, StringComparison.Ordinal);

            await node.Node.L1MovedAsync(Block(101, Inbox.Empty));
            await node.Node.L1MovedAsync(Block(102, Inbox.Empty));
            await node.Node.L1MovedAsync(Block(103, Inbox.Empty));
            Assert.Null(await node.Voting.FindFaultAsync(both, 0));
        });

    [Fact]
    public void A_false_header_does_not_delay_the_fetch_of_the_certified_one() => VirtualRun.Run(_time, async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        TestNode fooled = await TestNode.OpenAsync(_rollup, _time, source: new PullingSource(proposer));
        ChunkHeader built = (await proposer.BuildAsync(1, 0)).Header;
        await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(
            _rollup.Propose(new ChunkHeader(1, built.Producer, 0, false, OneDeposit.InHash, built.Block, []), [])));

        await fooled.AgreeAsync(Proposal.Of(new ViewId(1, 0), null, [proposer.Checkpoint(1)], isLast: false));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(proposer.Node.View.Latest.Hash, fooled.Node.View.Latest.Hash);
    });

    [Fact]
    public void The_late_verdict_on_a_false_header_is_not_held_against_the_block() => VirtualRun.Run(_time, async () =>
    {
        HeldWork work = new();
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        TestNode fooled = await TestNode.OpenAsync(_rollup, _time, source: new PullingSource(proposer), work: work);
        await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkHeader built = (await BuildAndShowAsync(proposer, fooled, slot: 1)).Header;
        work.HoldSecond();
        await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(Emptied(built)));
        Assert.True(work.IsHolding);

        RollupChange.CheckpointLanded landed = new(1, proposer.Checkpoint(1), AttestationVerdict.Valid);
        await fooled.Node.L1MovedAsync(Block(100, Inbox.Empty, landed));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(1UL, fooled.Node.View.Latest.Number);
        work.Release();

        ChunkProposal child = await proposer.BuildAsync(2, 0);
        await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(child));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(2UL, fooled.Node.View.Latest.Number);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_execution_that_outlasts_its_slot_holds_up_no_later_slot(bool isWhole) =>
        VirtualRun.Run(_time, async () =>
        {
            HeldWork work = new();
            TestNode faulty = await TestNode.OpenAsync(_rollup, _time);
            TestNode honest = await TestNode.OpenAsync(_rollup, _time);
            TestNode member = await TestNode.OpenAsync(_rollup, _time, work: work);
            ChunkProposal slow = await faulty.BuildAsync(1, 0, isLast: true);
            work.HoldSecond();
            await (isWhole
                ? member.Node.ChunkArrivedAsync(NodeRollup.Valid(slow))
                : member.Node.FlashblockArrivedAsync(NodeRollup.Valid(faulty.Emitted[0])));
            Assert.True(work.IsHolding);

            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(await BuildAndShowAsync(honest, member, slot: 3)));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal(honest.Node.View.Latest.Hash, member.Node.View.Latest.Hash);

            work.Release();
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal(honest.Node.View.Latest.Hash, member.Node.View.Latest.Hash);
        });

    [Fact]
    public void A_block_of_slow_gas_is_not_executed_to_its_end_once_a_later_slot_stands_in_its_place() =>
        VirtualRun.Run(_time, async () =>
        {
            HeldWork work = new();
            TestNode faulty = await TestNode.OpenAsync(_rollup, _time);
            TestNode honest = await TestNode.OpenAsync(_rollup, _time);
            TestNode member = await TestNode.OpenAsync(_rollup, _time, work: work);

            // A million rounds of BLAKE2F. Only their whole execution would show that the header is false.
            byte[] rounds = [0, 0x10, .. new byte[211]];
            Address blake = Address.Parse("0x0000000000000000000000000000000000000009");
            Transaction call = _rollup.Send(_rollup.Accounts[0], 0, blake, gas: 1_100_000, data: rounds);
            await faulty.SubmitAsync(call);
            ChunkHeader its = (await faulty.BuildAsync(1, 0, isLast: true)).Header;
            BlockHeader block = its.Block with { StateRoot = default };
            ChunkHeader slow = new(1, its.Producer, 0, true, its.InHash, block, [Assert.Single(its.Transactions)]);
            work.HoldSecond();
            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(_rollup.Propose(slow, [call.Raw])));
            Assert.True(work.IsHolding);

            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(await BuildAndShowAsync(honest, member, slot: 3)));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            work.Release();

            ChunkCheck check = await member.Node.WaitForVerdictAsync(slow.Hash);
            Assert.Equal((ChunkVerdict.TimedOut, "a later slot has begun in its place"), (check.Verdict, check.Detail));
        });

    [Fact]
    public void A_false_header_of_an_executed_block_is_not_found_valid() => VirtualRun.Run(_time, async () =>
    {
        TestNode others = await TestNode.OpenAsync(_rollup, _time);
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await others.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkProposal emptied = Emptied((await others.BuildAsync(1, 0)).Header);
        await node.Voting.ImportAsync([others.Node.View.Latest.Proposal!]);
        await node.Node.ChunkArrivedAsync(NodeRollup.Valid(emptied));
        Assert.NotEqual(ChunkVerdict.Valid, (await node.Node.WaitForVerdictAsync(emptied.Header.Hash)).Verdict);
    });

    [Fact]
    public void An_honest_chunk_on_a_block_that_came_under_a_false_header_is_executed_once_that_is_adopted() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode others = await TestNode.OpenAsync(_rollup, _time);
            TestNode fooled = await TestNode.OpenAsync(_rollup, _time);
            await others.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
            await others.BuildAsync(1, 0, isLast: true);
            ChunkProposal adopted = others.Node.View.Latest.Proposal!;
            await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(Emptied(adopted.Header)));
            await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(await others.BuildAsync(2, 0)));

            await fooled.Voting.ImportAsync([adopted]);
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal(others.Node.View.Latest.Hash, fooled.Node.View.Latest.Hash);
        });

    [Fact]
    public void A_copy_of_the_next_proposers_block_does_not_hide_the_original() => VirtualRun.Run(_time, async () =>
    {
        TestNode others = await TestNode.OpenAsync(_rollup, _time);
        TestNode fooled = await TestNode.OpenAsync(_rollup, _time);
        ChunkProposal honest = await others.BuildAsync(2, 0);
        ChunkHeader copy = new(1, _rollup.Committee.ProposerAt(1), 0, true, default, honest.Header.Block, []);
        await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(_rollup.Propose(copy, [])));
        await fooled.Node.ChunkArrivedAsync(NodeRollup.Valid(honest));

        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(others.Node.View.Latest.Hash, fooled.Node.View.Latest.Hash);
    });

    [Fact]
    public void An_invalid_chunk_that_an_offer_adds_to_a_slot_on_L1_is_no_reason_to_rebuild() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode others = await TestNode.OpenAsync(_rollup, _time);
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            await node.Node.ChunkArrivedAsync(NodeRollup.Valid(await others.BuildAsync(1, 0)));
            RollupChange.CheckpointLanded landed = new(1, others.Checkpoint(1), AttestationVerdict.Valid);
            ChunkHeader more = (await others.BuildAsync(1, 1)).Header;
            await node.Node.L1MovedAsync(Block(100, Inbox.Empty, landed));

            ChunkHeader wrong = new(1, more.Producer, 1, true, default, more.Block with { StateRoot = default }, []);
            await node.Voting.ImportAsync([_rollup.Propose(wrong, [])]);
            Assert.Equal(ChunkVerdict.StateMismatch, (await node.Node.WaitForVerdictAsync(wrong.Hash)).Verdict);
            Assert.False(node.Node.Diverged.IsCompleted);
        });

    [Fact]
    public void Flashblocks_that_never_run_do_not_keep_a_fetched_chunk_waiting() => VirtualRun.Run(_time, async () =>
    {
        TestNode others = await TestNode.OpenAsync(_rollup, _time);
        TestNode fooled = await TestNode.OpenAsync(_rollup, _time, source: new PullingSource(others));
        await others.BuildAsync(1, 0);
        await others.BuildAsync(1, 1, isLast: true);
        foreach (FlashblockPayload shown in others.Emitted.Select(static one => one.Payload)
            .Where(static one => one.Index == 0))
        {
            FlashblockPayload wrong = new(
                shown.Slot, shown.Producer, shown.Chunk, 0, shown.PayloadId, shown.BlockNumber, default, isLast: true,
                shown.EmittedAt, shown.Base! with { GasLimit = 1 }, shown.Diff);
            Flashblock signed = new(_rollup.Genesis.Context, wrong, _rollup.Sign(wrong.Producer, wrong.Statement));
            await fooled.Node.FlashblockArrivedAsync(NodeRollup.Valid(signed));
        }

        await fooled.AgreeAsync(Proposal.Of(new ViewId(1, 1), null, [others.Checkpoint(1)], isLast: true));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(others.Node.View.Latest.Hash, fooled.Node.View.Latest.Hash);
    });

    [Fact]
    public void Nobody_builds_on_flashblocks_whose_chunk_is_not_signed_or_whose_slot_is_over() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode others = await TestNode.OpenAsync(_rollup, _time);
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            await node.Node.ChunkArrivedAsync(NodeRollup.Valid(await others.BuildAsync(1, 0)));
            CheckpointHeader ended = others.Checkpoint(1);
            await BuildAndShowAsync(others, node, slot: 1, index: 1);
            Assert.IsType<ParentChoice.ChunkOpen>(await node.Node.ChooseParentAsync(2));

            await node.AgreeAsync(Proposal.Of(new ViewId(1, 0), null, [ended], isLast: true));
            ParentChoice choice = await node.Node.ChooseParentAsync(2);
            Assert.Equal(ended.BlockHash, Assert.IsType<ParentChoice.Chosen>(choice).Block.Hash);
        });

    [Fact]
    public void A_late_chunk_of_a_silent_slot_does_not_displace_the_flashblocks_of_the_next() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode next = await TestNode.OpenAsync(_rollup, _time);
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            ChunkProposal late = await (await TestNode.OpenAsync(_rollup, _time)).BuildAsync(1, 0, isLast: true);
            await BuildAndShowAsync(next, node, slot: 2);

            await node.Node.ChunkArrivedAsync(NodeRollup.Valid(late));
            Assert.True(VerdictTable.IsRetryable((await node.Node.WaitForVerdictAsync(late.Header.Hash)).Verdict));
            Assert.Equal((0UL, 2UL), (node.Node.View.Latest.Number, node.Node.View.Pending?.Slot));
        });

    [Fact]
    public void Early_flashblocks_of_the_next_slot_do_not_keep_out_a_chunk_that_was_shown() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            ChunkProposal honest = await BuildAndShowAsync(await TestNode.OpenAsync(_rollup, _time), node, slot: 1);
            await BuildAndShowAsync(await TestNode.OpenAsync(_rollup, _time), node, slot: 2);

            await node.Node.ChunkArrivedAsync(NodeRollup.Valid(honest));
            Assert.Equal(ChunkVerdict.Valid, (await node.Node.WaitForVerdictAsync(honest.Header.Hash)).Verdict);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_that_came_only_with_a_passed_slot_is_in_the_mempool_after_a_restart(bool isSealed) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
            TestNode member = await TestNode.OpenAsync(_rollup, _time);
            Hash256 sent = await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
            ChunkProposal chunk = await BuildAndShowAsync(proposer, member, slot: 1);
            await (isSealed ? member.Node.ChunkArrivedAsync(NodeRollup.Valid(chunk)) : Task.CompletedTask);
            await member.PassAsync(2);
            await member.BuildAsync(3, 0, isLast: true);
            await member.PassAsync(4);
            Assert.IsType<TransactionStatus.Pending>(member.StatusOf(sent));

            TestNode restarted = await member.RestartAsync();
            Assert.IsType<TransactionStatus.Pending>(restarted.StatusOf(sent));
            Assert.True(restarted.Node.Pool.TryGet(in sent, out _));
        });

    /// <summary>Builds a slot's last chunk, of which the other node gets only the flashblocks.</summary>
    private static async Task<ChunkProposal> BuildAndShowAsync(
        TestNode proposer, TestNode other, ulong slot, uint index = 0)
    {
        List<Task<FeedOutcome>> arrivals = [];
        proposer.OnEmit = shown => arrivals.Add(other.Node.FlashblockArrivedAsync(NodeRollup.Valid(shown)));
        ChunkProposal chunk = await proposer.BuildAsync(slot, index, isLast: true);
        await Task.WhenAll(arrivals);
        proposer.OnEmit = null;
        return chunk;
    }

    private static async Task<ViewId?> FindOpenAsync(TestNode node) =>
        (await node.Voting.FindStandingAsync(maySeal: true)).Open;

    private Task<TestNode> OpenWithForcedInclusionAsync(bool hasBacklog) => TestNode.OpenAsync(
        new NodeRollup { Genesis = _rollup.Genesis with { Backlog = hasBacklog ? new BacklogRules(6, 8) : null } },
        _time,
        options: new ReplicaOptions
        {
            Chain = new ChainOptions { Late = new LateInclusion(32, 30) },
            ForcedAfter = hasBacklog ? null : 8,
        });

    /// <summary>The same block under a list without its transactions.</summary>
    private ChunkProposal Emptied(ChunkHeader built) => _rollup.Propose(
        new ChunkHeader(built.Slot, built.Producer, built.Index, built.IsLast, built.InHash, built.Block, []), []);

    private L1Update.Block Block(ulong number, Inbox inbox, params RollupChange[] changes) =>
        NodeRollup.L1(number, (_time.GetUtcNow() - NodeRollup.Start).TotalSeconds, "", [.. changes]) with
        {
            Inbox = inbox,
        };
}
