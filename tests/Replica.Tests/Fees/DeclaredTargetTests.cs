using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;
using Cloud.Replica.Tests.Node;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Tests.Fees;

/// <summary>The proposer's target on its way through nodes that know other prices.</summary>
public sealed class DeclaredTargetTests
{
    private const ulong Initial = 16_000_000;

    private static readonly Address SlowContract = Address.Parse("0x00000000000000000000000000000000000000cc");

    private readonly NodeRollup _rollup = RollupWith(Initial);
    private readonly ManualTime _time;

    public DeclaredTargetTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_follower_takes_the_target_as_given_and_credits_the_vault(bool hasFlashblocks) => Run(async () =>
    {
        TestNode proposer = await OpenAsync(floor: 1_000_000_000);
        TestNode follower = await OpenAsync(floor: 5);
        List<Task> arrivals = [];
        if (hasFlashblocks)
        {
            proposer.OnEmit = shown => arrivals.Add(follower.Node.FlashblockArrivedAsync(NodeRollup.Valid(shown)));
        }

        for (uint index = 0; index < 2; index++)
        {
            await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[0], index));
            ChunkProposal chunk = await proposer.BuildAsync(1, index);
            await Task.WhenAll(arrivals);
            Assert.Equal(hasFlashblocks, follower.Node.View.Pending is { IsComplete: true });
            Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(follower, proposer.Node.View.Complete(chunk)));
            Assert.Equal(ChunkVerdict.Valid, (await proposer.Node.WaitForVerdictAsync(chunk.Header.Hash)).Verdict);
        }

        BlockHeader latest = (await follower.RestartAsync()).Node.View.Latest.Header;
        Assert.Equal(proposer.Node.View.Latest.Header.StateRoot, latest.StateRoot);
        Assert.Equal((UInt256)15_937_500UL, latest.BaseFeePerGas);
        Assert.True(proposer.Node.View.Latest.State.TryGetAccount(FeeRules.VaultAddress, out Account vault));
        Assert.Equal((UInt256)(21_000UL * (15_000_000 + 15_937_500)), vault.Balance);
    });

    [Theory]
    [InlineData(32 * Initial, ChunkVerdict.Valid)]
    [InlineData(33 * Initial, ChunkVerdict.Overcharged)]
    public void A_voter_refuses_a_target_far_above_its_own_floor(ulong floor, ChunkVerdict expected) => Run(async () =>
    {
        TestNode proposer = await OpenAsync(floor);
        TestNode voter = await OpenAsync(Initial);
        Array.ForEach([proposer, voter], static one => one.Node.Fees.Add(new L1Prices(0, 1)));
        List<Task> arrivals = [];
        proposer.OnEmit = shown => arrivals.Add(voter.Node.FlashblockArrivedAsync(NodeRollup.Valid(shown)));
        await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        ChunkProposal chunk = await proposer.BuildAsync(1, 0);
        await Task.WhenAll(arrivals);

        Assert.Equal(expected == ChunkVerdict.Valid, voter.Node.View.Pending is not null);
        Assert.Equal(expected, await VerdictAsync(voter, proposer.Node.View.Complete(chunk)));
    });

    [Fact]
    public void A_chunk_whose_extraData_is_no_target_is_invalid() => Run(async () =>
    {
        ChunkHeader honest = (await (await OpenAsync(Initial)).BuildAsync(1, 0)).Header;
        ChunkHeader forged = new(
            1, honest.Producer, 0, honest.IsLast, honest.InHash, honest.Block with { ExtraData = new byte[32] }, []);

        Assert.Equal(
            ChunkVerdict.StateMismatch, await VerdictAsync(await OpenAsync(Initial), _rollup.Propose(forged, [])));
    });

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_resumed_chunk_keeps_the_target_that_was_signed(uint stopsAt, bool isTakenOver) => Run(async () =>
    {
        TestNode first = await OpenAsync(floor: 900_000_000);
        TestNode heir = await OpenAsync(floor: 5);
        List<Task> arrivals = [];
        first.OnEmit = shown => arrivals.Add(heir.Node.FlashblockArrivedAsync(NodeRollup.Valid(shown)));
        first.MaySign = payload => payload.Index < stopsAt;
        await first.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        Hash256 parent = first.Node.View.Latest.Hash;
        Assert.IsNotType<BuildOutcome.Sealed>(await first.Node.BuildAsync(first.Request(1, 0, parent), first));
        await Task.WhenAll(arrivals);

        TestNode next = isTakenOver ? heir : await first.RestartAsync();
        BuildOutcome outcome = await next.Node.BuildAsync(next.Request(1, 0, parent, isResumed: true), next);

        BlockHeader block = Assert.IsType<BuildOutcome.Sealed>(outcome).Header.Block;
        Assert.Equal(900_000_000UL, FeeTarget.Decode(block.ExtraData));
    });

    [Fact]
    public void Without_news_of_L1_the_target_in_the_chain_stands() => Run(async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Assert.Equal(Initial, await TargetOfAsync(node, 0));
        node.Node.Fees.Add(new L1Prices(0, 2_000_000_000));
        Assert.Equal(100_000_000UL, await TargetOfAsync(node, 1));

        Assert.Equal(100_000_000UL, await TargetOfAsync(await node.RestartAsync(), 2));
    });

    [Fact]
    public void Data_above_its_target_raises_the_base_fee_while_gas_is_far_below_its_own() => Run(async () =>
    {
        TestNode node = await OpenAsync(floor: 1_000);
        byte[] data = new byte[2 * (int)node.Node.DataTarget];
        Array.Fill(data, (byte)1);
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0, gas: 5_000_000, data: data));
        List<UInt256> fees = [];
        for (uint index = 0; index < 4; index++)
        {
            fees.Add((await node.BuildAsync(1, index)).Header.Block.BaseFeePerGas);
        }

        // The block after the full one declares the rise.
        Assert.True(fees[1] < fees[0]);
        Assert.Equal(fees[1] + (fees[1] / 16UL), fees[2]);
        Assert.True(fees[3] < fees[2]);
    });

    [Fact]
    public void A_minute_of_the_slowest_gas_raises_the_base_fee_and_transfers_still_get_in() => Run(async () =>
    {
        NodeRollup rollup = RollupWithSlowContract(FeeRules.ForNewRollup(Initial));
        TestNode[] nodes = [await TestNode.OpenAsync(rollup, _time), await TestNode.OpenAsync(rollup, _time)];
        Array.ForEach(nodes, static node => node.Node.Fees.Terms = static () => new FeeTerms(200, 1_000, 1_000));
        List<UInt256> fees = [];
        for (uint index = 0; index < 30; index++)
        {
            // Each builds two blocks: one on a block that it has verified, and one on its own.
            (TestNode proposer, TestNode follower) = index % 4 < 2 ? (nodes[0], nodes[1]) : (nodes[1], nodes[0]);
            await SubmitSlowCallsAsync(proposer, firstNonce: 3 * index);
            Transaction transfer = rollup.Send(rollup.Accounts[1], index, tip: 0);
            await proposer.SubmitAsync(transfer);
            proposer.Emitted.Clear();
            ChunkProposal chunk = await proposer.BuildAsync(1, index);

            Assert.Contains(transfer.Raw, proposer.Emitted[0].Payload.Diff.Transactions);
            Assert.Equal(3 + 1, chunk.Header.Transactions.Length);
            Assert.True(chunk.Header.Block.GasUsed < chunk.Header.Block.GasLimit / 8);
            Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(follower, proposer.Node.View.Complete(chunk)));
            fees.Add(chunk.Header.Block.BaseFeePerGas);
        }

        Assert.Equal(fees[1..^1].Select(static fee => fee + (fee / 16UL)), fees[2..]);
    });

    [Fact]
    public void A_rollup_without_targets_has_the_limit_on_slow_gas_too() => Run(async () =>
    {
        TestNode node = await TestNode.OpenAsync(RollupWithSlowContract(FeeRules.Default), _time);
        await SubmitSlowCallsAsync(node, firstNonce: 0);
        Assert.Equal(3, (await node.BuildAsync(1, 0)).Header.Transactions.Length);
    });

    [Fact]
    public void A_transaction_below_the_base_fee_waits_and_is_built_when_it_falls() => Run(async () =>
    {
        // The fee cap of the rollup's transfers is 10 gwei.
        NodeRollup dear = RollupWith(11_000_000_000);
        TestNode node = await TestNode.OpenAsync(dear, _time);
        node.Node.Fees.Terms = () => new FeeTerms(200, 10_000_000_001, 10_000_000_001);
        Transaction cheap = dear.Send(dear.Accounts[0], 0);
        await node.SubmitAsync(cheap);
        Assert.False(node.Node.AwaitsLowerBaseFee);

        node.Node.Fees.Terms = () => FeeTerms.Default with { MaxFloor = 5_000_000_000 };
        Assert.True(node.Node.AwaitsLowerBaseFee);
        Assert.Empty((await node.BuildAsync(1, 0)).Header.Transactions);
        Assert.IsType<TransactionStatus.Pending>(node.StatusOf(cheap.Hash));

        Assert.False(node.Node.AwaitsLowerBaseFee);
        Assert.Equal([cheap.Hash], (await node.BuildAsync(1, 1)).Header.Transactions);
    });

    [Fact]
    public void An_idle_node_takes_back_what_another_proposer_has_added_to_the_base_fee() => Run(async () =>
    {
        TestNode node = await OpenAsync(floor: Initial * 2 / 9);
        uint built = 0;
        for (; node.Node.AwaitsLowerBaseFee; built++)
        {
            await node.BuildAsync(1, built);
        }

        // Block 0 is empty too, so the first block has 4.22 floors, and the second would have 3.96.
        Assert.Equal(1U, built);
    });

    private static NodeRollup RollupWith(ulong baseFee) =>
        new() { Genesis = new NodeRollup().Genesis with { Fees = FeeRules.ForNewRollup(baseFee) } };

    /// <summary>Twenty point evaluations, a third of a block's slow gas. They refuse their input at once.</summary>
    private static NodeRollup RollupWithSlowContract(FeeRules fees)
    {
        GenesisConfig genesis = new NodeRollup(slotSeconds: 72).Genesis;
        byte[] code = Convert.FromHexString(string.Concat(Enumerable.Repeat("5f5f5f5f600a61c350fa", 20)));
        return new(slotSeconds: 72)
        {
            Genesis = genesis with { Fees = fees, Accounts = genesis.Accounts.Add(new(SlowContract, 0, 1, code)) },
        };
    }

    /// <summary>Eight, of which the node may know some already.</summary>
    private static async Task SubmitSlowCallsAsync(TestNode node, ulong firstNonce)
    {
        for (ulong nonce = firstNonce; nonce < firstNonce + 8; nonce++)
        {
            Transaction call = node.Rollup.Send(node.Rollup.Accounts[0], nonce, SlowContract, gas: 1_100_000);
            await node.Node.SubmitAsync(call.Raw.Memory);
        }
    }

    private static async Task<ulong?> TargetOfAsync(TestNode node, uint index) =>
        FeeTarget.Decode((await node.BuildAsync(1, index)).Header.Block.ExtraData);

    private static async Task<ChunkVerdict> VerdictAsync(TestNode node, ChunkProposal chunk)
    {
        Task<ChunkCheck> check = node.Node.WaitForVerdictAsync(chunk.Header.Hash);
        await node.Node.ChunkArrivedAsync(NodeRollup.Valid(chunk));
        return (await check).Verdict;
    }

    private void Run(Func<Task> test) => VirtualRun.Run(_time, test);

    private async Task<TestNode> OpenAsync(ulong floor)
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        node.Node.Fees.Terms = () => new FeeTerms(200, floor, floor);
        return node;
    }
}
