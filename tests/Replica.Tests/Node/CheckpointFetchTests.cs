using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Node;
using Cloud.Replica.Sync;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Tests.Node;

/// <summary>L1 has a checkpoint whose blocks the node lacks.</summary>
public sealed class CheckpointFetchTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time = new(NodeRollup.Start);

    [Fact]
    public void Blobs_that_take_longer_than_a_pull_arrive_all_the_same() => VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = await OpenAsync(null, async (chunk, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(7), _time, token);
            return chunk;
        });
        await Task.Delay(TimeSpan.FromSeconds(20), _time);
        Assert.Equal(1UL, node.View.Tips.Checkpointed.Number);
    });

    [Fact]
    public void The_alarm_names_the_cause_and_ends_with_the_attempts_when_L1_drops_the_checkpoint() =>
        VirtualRun.Run(_time, async () =>
    {
        AlarmRegistry alarms = new(_time);
        int attempts = 0;
        await using ReplicaNode node = await OpenAsync(alarms, (_, _) =>
        {
            attempts++;
            throw new IOException("The beacon node has pruned them.");
        });
        await Task.Delay(TimeSpan.FromSeconds(25), _time);
        Assert.Empty(alarms.Active);
        await Task.Delay(TimeSpan.FromSeconds(10), _time);
        Alarm alarm = Assert.Single(alarms.Active);
        Assert.Equal("checkpoint-unavailable", alarm.Kind.Name);
        Assert.Equal("Checkpoint 1 is on L1 and cannot be read. The beacon node has pruned them.", alarm.Cause);

        await node.L1MovedAsync(NodeRollup.L1(101, 50, "", new RollupChange.ChainPruned(0)));
        int made = attempts;
        await Task.Delay(TimeSpan.FromSeconds(10), _time);
        Assert.Equal(made, attempts);
        Assert.Empty(alarms.Active);
    });

    [Theory]
    [InlineData(256, 0)]
    [InlineData(257, 1)]
    [InlineData(258, 1 + 12)]
    public void A_replay_reads_on_when_execution_is_near_or_has_stood_for_a_slot(int proven, int seconds) =>
        VirtualRun.Run(_time, async () =>
    {
        await using ReplicaNode node = await OpenAsync(null, async (chunk, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time, token);
            return chunk;
        });

        // Only checkpoint 1 has data.
        L1Update.Block block = NodeRollup.L1(101, 26, "", [
            .. Enumerable.Range(2, proven - 1).Select(static number => Landed((ulong)number)),
            new RollupChange.EpochProven((ulong)proven)]);
        DateTimeOffset start = _time.GetUtcNow();

        await ((IImportingReplica)node).FollowL1Async(block, CancellationToken.None);
        await ((IImportingReplica)node).FollowL1Async(new L1Update.Finalized(block.Id), CancellationToken.None);

        Assert.Equal(seconds, (int)(_time.GetUtcNow() - start).TotalSeconds);
    });

    private static RollupChange.CheckpointLanded Landed(ulong number) => new(
        number,
        new(number, default, firstBlock: number, chunks: 1, default, default, default, default, default, 0, default, 0),
        AttestationVerdict.Valid);

    private async Task<ReplicaNode> OpenAsync(
        AlarmRegistry? alarms, Func<ChunkProposal, CancellationToken, Task<ChunkProposal>> read)
    {
        TestNode builder = await TestNode.OpenAsync(_rollup, _time);
        ChunkProposal chunk = await builder.BuildAsync(1, 0, isLast: true);
        CheckpointHeader posted = builder.Checkpoint(1);
        await builder.Node.DisposeAsync();

        ReplicaNode node = (await TestNode.OpenAsync(_rollup, _time, alarms: alarms)).Node;
        node.Connect(new L1Only(token => read(chunk, token)));
        await node.L1MovedAsync(
            NodeRollup.L1(100, 14, "", new RollupChange.CheckpointLanded(1, posted, AttestationVerdict.Valid)));
        return node;
    }

    private sealed class L1Only(Func<CancellationToken, Task<ChunkProposal>> read) : IFeedSource
    {
        public async Task<ImmutableArray<ChunkProposal>?> ReadCheckpointAsync(
            ulong? number, CheckpointHeader header, CancellationToken cancellationToken) =>
            number == 1 ? [await read(cancellationToken)] : null;

        public Task<ImmutableArray<Validated<ChunkProposal>>> PullChunksAsync(
            ulong slot, uint from, uint through, CancellationToken cancellationToken) =>
            Nothing<Validated<ChunkProposal>>();

        public Task<Validated<ChunkProposal>?> PullBlockAsync(
            Hash256 blockHash, ulong beforeSlot, CancellationToken cancellationToken) =>
            Task.FromResult<Validated<ChunkProposal>?>(null);

        public Task<ImmutableArray<Validated<Flashblock>>> PullFlashblocksAsync(
            ulong slot, uint chunk, uint from, CancellationToken cancellationToken) => Nothing<Validated<Flashblock>>();

        public Task<ImmutableArray<Bytes>> PullTransactionsAsync(
            ChunkHeader chunk, ImmutableArray<Hash256> hashes, CancellationToken cancellationToken) => Nothing<Bytes>();

        private static Task<ImmutableArray<T>> Nothing<T>() => Task.FromResult(ImmutableArray<T>.Empty);
    }
}
