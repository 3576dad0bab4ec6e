using System.Collections.Immutable;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>Follows L1's head by parent hashes, so that a reorg is seen whatever a node says about it. Not thread-safe.</summary>
/// <remarks>A node's subscriptions are no proof: some report lower heads after a reorg, and nothing after a rollback.</remarks>
public sealed class L1HeadTracker
{
    private readonly IL1Client _client;
    private readonly int _depth;
    private readonly List<L1Block> _chain = [];

    /// <summary>Makes a tracker that knows nothing yet.</summary>
    /// <param name="client">L1.</param>
    /// <param name="depth">How many blocks to remember: the deepest reorg that is understood.</param>
    public L1HeadTracker(IL1Client client, int depth = 128)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(depth, 2);
        _client = client;
        _depth = depth;
    }

    /// <summary>Makes a tracker that knows one block, so that everything above it is told as new.</summary>
    /// <param name="client">L1.</param>
    /// <param name="start">The block.</param>
    /// <param name="depth">How many blocks to remember: the deepest reorg that is understood.</param>
    public L1HeadTracker(IL1Client client, L1Block start, int depth = 128)
        : this(client, depth)
    {
        ArgumentNullException.ThrowIfNull(start);
        _chain.Add(start);
    }

    /// <summary>Makes a tracker that knows consecutive blocks, oldest first.</summary>
    internal L1HeadTracker(IL1Client client, IEnumerable<L1Block> known, int depth)
        : this(client, depth) => _chain.AddRange(known);

    /// <summary>The newest block seen; null before the first look.</summary>
    public L1Block? Head => _chain.Count == 0 ? null : _chain[^1];

    /// <summary>Height of L1 at the last look; above <see cref="Head"/> where that look was limited.</summary>
    internal ulong NewestNumber { get; private set; }

    /// <summary>The block remembered at a height.</summary>
    /// <param name="number">The height.</param>
    /// <returns>The block; null where it is not remembered.</returns>
    public L1Block? At(ulong number) => _chain.Count > 0 && number >= _chain[0].Number && number <= _chain[^1].Number ? _chain[(int)(number - _chain[0].Number)] : null;

    /// <summary>Looks at the chain up to a height, so that a gap of any length can be closed piece by piece.</summary>
    /// <param name="final">Height of a final block. Only a current head of another chain may be below it.</param>
    /// <param name="highest">The height.</param>
    /// <param name="now">The time by which L1's blocks are made.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The change; empty where there is none. A failure of L1 changes nothing.</returns>
    internal async Task<L1HeadChange> PollAsync(
        ulong final, ulong highest, DateTimeOffset now, CancellationToken cancellationToken)
    {
        L1Block? head = await _client.GetBlockAsync(BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        if (head is { Number: var newest } top)
        {
            if (newest < final && (Math.Abs(AgeOf(top, now)) > ServerHead.MaxAge || MayBeAncestor(top, now)))
            {
                throw new L1Exception(
                    new L1Failure.Behind(_client.Endpoint, $"at block {newest}, below the final block {final}"));
            }

            NewestNumber = newest;
            head = newest > highest
                ? await _client.GetBlockAsync(BlockTag.Of(highest), cancellationToken).ConfigureAwait(false)
                : head;
        }

        if (head is null)
        {
            throw new L1Exception(new L1Failure.Lie(_client.Endpoint, "it has no newest block"));
        }

        List<L1Block> added = [];
        L1Block block = head;
        while (!IsKnown(block))
        {
            added.Add(block);
            if (_chain.Count == 0 || added.Count >= _depth || block.Number <= _chain[0].Number)
            {
                return Replace(added, isComplete: _chain.Count == 0);
            }

            if (At(block.Number - 1) is { } known && known.Hash == block.ParentHash)
            {
                // L1 may have expired it since it was read.
                block = known;
                break;
            }

            L1Block? below = await _client.GetBlockAsync(block.ParentHash, cancellationToken).ConfigureAwait(false);
            if (below is null || below.Hash != block.ParentHash || below.Number + 1 != block.Number)
            {
                throw new L1Exception(
                    new L1Failure.Lie(_client.Endpoint, $"block {block.Number} has no parent {block.ParentHash}"));
            }

            block = below;
        }

        int keep = (int)(block.Number - _chain[0].Number) + 1;
        ImmutableArray<L1Block> removed = [.. Enumerable.Reverse(_chain[keep..])];
        _chain.RemoveRange(keep, _chain.Count - keep);
        added.Reverse();
        _chain.AddRange(added);
        if (_chain.Count > _depth)
        {
            _chain.RemoveRange(0, _chain.Count - _depth);
        }

        return new L1HeadChange(removed, [.. added]);
    }

    private static double AgeOf(L1Block block, DateTimeOffset now) =>
        new ServerHead(block.Number, block.Timestamp).AgeAt(now);

    private bool IsKnown(L1Block block) => At(block.Number)?.Hash == block.Hash;

    /// <summary>Whether a lower block can be on the known chain. If not, that chain was not L1, final or not.</summary>
    /// <remarks>Below what is remembered only the times tell, and blocks of the future prove nothing.</remarks>
    private bool MayBeAncestor(L1Block block, DateTimeOffset now) => At(block.Number) is { } known
        ? known.Hash == block.Hash
        : _chain is not [var oldest, ..]
            || (block.Timestamp <= oldest.Timestamp && AgeOf(oldest, now) >= -ServerHead.MaxAge);

    private L1HeadChange Replace(List<L1Block> added, bool isComplete)
    {
        ImmutableArray<L1Block> removed = [.. Enumerable.Reverse(_chain)];
        added.Reverse();
        _chain.Clear();
        _chain.AddRange(added);
        return new L1HeadChange(removed, [.. added], isComplete);
    }
}
