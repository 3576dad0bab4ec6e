using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Tests.Node;

/// <summary>Flashblocks that close before their time, because there is something to show.</summary>
public sealed class EarlyFlashblockTests
{
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(5);
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;
    private readonly ReplicaOptions _options = new() { Budgets = LocalBudgets.Cluster with { FlashblockSpacing = Spacing } };

    public EarlyFlashblockTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Fact]
    public void A_transaction_on_a_quiet_chain_is_shown_at_once_and_the_regular_flashblocks_come_as_ever() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: _options);
        Task<ChunkProposal> building = node.BuildAsync(1, 0);
        await Task.Delay(TimeSpan.FromMilliseconds(650), _time);
        DateTimeOffset sent = _time.GetUtcNow();
        Hash256 hash = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await Task.Delay(TimeSpan.FromMilliseconds(2), _time);
        Assert.IsType<TransactionStatus.Preconfirmed>(node.StatusOf(hash));
        ChunkProposal chunk = await building;
        Assert.Equal([hash], chunk.Header.Transactions);
        Assert.Equal(12, node.Emitted.Count);
        Flashblock early = Assert.Single(node.Emitted, flashblock => !flashblock.Payload.Diff.Transactions.IsEmpty);
        Assert.InRange(DateTimeOffset.FromUnixTimeMilliseconds((long)early.Payload.EmittedAt) - sent, TimeSpan.Zero, TimeSpan.FromMilliseconds(1));
    });

    [Fact]
    public void A_chunk_with_early_flashblocks_goes_on_after_a_restart_where_it_was() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: _options);
        _ = node.Node.BuildAsync(node.Request(1, 0, node.Node.View.Latest.Hash), node);
        for (ulong nonce = 0; nonce < 4; nonce++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(130), _time);
            await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], nonce));
        }

        await Task.Delay(TimeSpan.FromMilliseconds(3), _time);
        TestNode next = await node.RestartAsync(_options);
        Flashblock[] before = [.. node.Emitted];
        await next.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 4));
        ChunkProposal chunk = await next.BuildAsync(1, 0);
        Assert.Equal(5, chunk.Header.Transactions.Length);
        Assert.Equal((uint)before.Length, next.Emitted[0].Payload.Index);
        Assert.Equal(before[^1].Payload.Hash, next.Emitted[0].Payload.Previous);
    });

    [Fact]
    public void The_first_flashblock_waits_for_as_many_transactions_as_a_chunk_needs() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: _options);
        Task<BuildOutcome> building = node.Node.BuildAsync(node.Request(1, 0, node.Node.View.Latest.Hash, minTransactions: 2), node);
        await Task.Delay(TimeSpan.FromMilliseconds(20), _time);
        Hash256 first = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
        await Task.Delay(TimeSpan.FromMilliseconds(20), _time);
        Assert.IsType<TransactionStatus.Pending>(node.StatusOf(first));
        await node.SubmitAsync(_rollup.Send(_rollup.Accounts[1], 0));
        await Task.Delay(TimeSpan.FromMilliseconds(2), _time);
        Assert.IsType<TransactionStatus.Preconfirmed>(node.StatusOf(first));
        Assert.IsType<BuildOutcome.Sealed>(await building);
    });
}
