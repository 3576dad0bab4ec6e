using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Ingress;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Tests.Node;

/// <summary>Slot 1 is lost. Its second chunk has transactions made against its first one, and genesis.</summary>
public sealed class AnchorTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;
    private readonly Transaction _onLost;
    private readonly Transaction _onGenesis;
    private readonly List<ChunkProposal> _chunks = [];
    private Hash256 _genesis;
    private Hash256 _lost;

    public AnchorTests()
    {
        _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));
        (_onLost, _onGenesis) = (_rollup.Send(_rollup.Accounts[1], 0), _rollup.Send(_rollup.Accounts[2], 0));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_transaction_of_a_lost_slot_comes_back_with_its_anchor(bool restartsBefore, bool restartsAfter) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await BuildAsync();
            node = restartsBefore ? await node.RestartAsync() : node;
            await LoseSlotAsync(node);
            node = restartsAfter ? await node.RestartAsync() : node;
            await AssertAnchorsHoldAsync(node);
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Another_replica_keeps_an_anchor_that_comes_apart_from_the_block(bool isEarly, bool restarts) =>
        VirtualRun.Run(_time, async () =>
        {
            await BuildAsync();
            TestNode other = await TestNode.OpenAsync(_rollup, _time);
            if (isEarly)
            {
                Assert.IsType<SubmitOutcome.AnchorUnknown>(
                    await other.Node.TransactionArrivedAsync(_onLost.Raw.Memory, _lost));
            }

            await ImportAsync(other);
            if (!isEarly)
            {
                Assert.IsType<SubmitOutcome.Refused>(
                    await other.Node.TransactionArrivedAsync(_onLost.Raw.Memory, _lost));
            }

            await other.Node.TransactionArrivedAsync(_onGenesis.Raw.Memory, _genesis);
            other = restarts ? await other.RestartAsync() : other;
            await LoseSlotAsync(other);
            await AssertAnchorsHoldAsync(other);
        });

    [Fact]
    public void An_early_anchor_is_journaled_with_the_flashblock_of_its_transaction() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode proposer = await BuildAsync();
            TestNode other = await TestNode.OpenAsync(_rollup, _time);
            await other.Node.TransactionArrivedAsync(_onLost.Raw.Memory, _lost);
            await other.Node.ChunkArrivedAsync(NodeRollup.Valid(_chunks[0]));
            await other.Node.WaitForVerdictAsync(_chunks[0].Header.Hash);
            foreach (Flashblock shown in proposer.Emitted.Where(static shown => shown.Payload.Chunk == 1))
            {
                await other.Node.FlashblockArrivedAsync(NodeRollup.Valid(shown));
            }

            other = await other.RestartAsync();
            Assert.IsType<TransactionStatus.Preconfirmed>(other.StatusOf(_onLost.Hash));
            Assert.Equal(_lost, other.Node.Pool.AnchorOf(_onLost.Hash));
        });

    [Fact]
    public void An_early_anchor_alone_brings_no_transaction_after_a_restart() => VirtualRun.Run(_time, async () =>
    {
        await BuildAsync();
        TestNode other = await TestNode.OpenAsync(_rollup, _time);
        await other.Node.TransactionArrivedAsync(_onLost.Raw.Memory, _lost);
        other = await other.RestartAsync();
        Assert.False(other.Node.Pool.TryGet(_onLost.Hash, out _));
    });

    [Fact]
    public void A_peer_cannot_give_an_anchor_to_what_was_submitted_here() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Hash256 hash = await node.SubmitAsync(_onLost);
        await node.BuildAsync(1, 0);
        await node.Node.TransactionArrivedAsync(_onLost.Raw.Memory, node.Node.View.Latest.Hash);
        await LoseSlotAsync(node);
        Assert.Contains(hash, (await node.BuildAsync(3, 0)).Header.Transactions);
    });

    [Fact]
    public void A_dropped_transaction_can_be_sent_again_without_its_anchor() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await BuildAsync();
        await LoseSlotAsync(node);
        Hash256 hash = await node.SubmitAsync(_onLost);
        node = await node.RestartAsync();
        Assert.Contains(hash, (await node.BuildAsync(3, 0)).Header.Transactions);
    });

    private static async Task LoseSlotAsync(TestNode node)
    {
        await node.Node.L1MovedAsync(NodeRollup.L1(100, 24));
        Assert.Equal(0UL, node.Node.View.Latest.Number);
    }

    private async Task<TestNode> BuildAsync()
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        _genesis = node.Node.View.Latest.Hash;
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await AddChunkAsync(0);
        _lost = node.Node.View.Latest.Header.StateRoot;
        Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync(_onLost.Raw.Memory, _lost));
        Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync(_onGenesis.Raw.Memory, _genesis));
        await AddChunkAsync(1);
        Assert.Equal(2, _chunks[1].Header.Transactions.Length);
        return node;

        async Task AddChunkAsync(uint index)
        {
            ChunkProposal chunk = await node.BuildAsync(1, index);
            Bytes[] bodies = [.. node.Node.View.Latest.Transactions.Select(static transaction => transaction.Raw)];
            _chunks.Add(new ChunkProposal(chunk.Context, chunk.Header, chunk.Signature, [.. bodies]));
        }
    }

    private async Task ImportAsync(TestNode node)
    {
        foreach (ChunkProposal chunk in _chunks)
        {
            await node.Node.ChunkArrivedAsync(NodeRollup.Valid(chunk));
            await node.Node.WaitForVerdictAsync(chunk.Header.Hash);
        }

        Assert.Equal(2UL, node.Node.View.Latest.Number);
    }

    private async Task AssertAnchorsHoldAsync(TestNode node)
    {
        Assert.Equal(_genesis, node.Node.Pool.AnchorOf(_onGenesis.Hash));
        ChunkProposal next = await node.BuildAsync(3, 0);
        Assert.Contains(_onGenesis.Hash, next.Header.Transactions);
        Assert.DoesNotContain(_onLost.Hash, next.Header.Transactions);
        TransactionStatus.Dropped dropped = Assert.IsType<TransactionStatus.Dropped>(node.StatusOf(_onLost.Hash));
        Assert.Equal($"anchor left the chain: {_lost}", dropped.Reason);
    }
}
