using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Node;

/// <summary>The anchors of transactions that are not settled. Called in turns only, except for Find.</summary>
/// <remarks>Blocks carry no anchors, so a transaction of a lost slot gets its anchor back from here.</remarks>
internal sealed class TransactionAnchors(TransactionStatuses statuses)
{
    // Room for anchors that arrive ahead of their transactions. It also makes the sweeps rare.
    private const int Spare = 4096;

    // Held for each write to the anchors, and for reads outside a turn.
    private readonly Lock _gate = new();
    private readonly Dictionary<Hash256, Hash256> _anchors = [];
    private readonly HashSet<Hash256> _early = [];
    private readonly HashSet<Hash256> _lost = [];
    private int _sweepAt = Spare;

    /// <summary>Block hashes and state roots that have left the chain, at least those that are an anchor.</summary>
    internal IReadOnlySet<Hash256> Lost => _lost;

    /// <summary>Whether an anchor has arrived ahead of its transaction, and is not in the journal.</summary>
    internal bool HasEarly => _early.Count > 0;

    /// <summary>What names a block as an anchor.</summary>
    internal static Hash256[] Of(ExecutedBlock block) => [block.Hash, block.Header.StateRoot];

    /// <summary>Thread-safe: the builder commits flashblocks to the mempool outside a turn.</summary>
    internal Hash256? Find(Hash256 transaction)
    {
        lock (_gate)
        {
            return _anchors.TryGetValue(transaction, out Hash256 anchor) ? anchor : null;
        }
    }

    /// <summary>Records a submission. One without an anchor ends that of an earlier submission.</summary>
    internal void Set(in Hash256 transaction, Hash256? anchor)
    {
        _early.Remove(transaction);
        lock (_gate)
        {
            if (anchor is not { } named)
            {
                _anchors.Remove(transaction);
                return;
            }

            if (_anchors.Count >= _sweepAt)
            {
                Sweep();
            }

            _anchors[transaction] = named;
        }
    }

    /// <summary>Records an anchor that cannot be journaled yet, because its transaction has no status.</summary>
    internal void SetEarly(in Hash256 transaction, Hash256 anchor)
    {
        Set(in transaction, anchor);
        _early.Add(transaction);
    }

    /// <summary>Gives an early anchor for the journal, once, if its transaction has a status now.</summary>
    internal Hash256? TakeEarly(Hash256 transaction) =>
        _early.Contains(transaction) && statuses.BlockOf(in transaction) is not null && _early.Remove(transaction)
            ? Find(transaction)
            : null;

    /// <summary>The chain has another head.</summary>
    /// <param name="removed">The blocks that have left it.</param>
    /// <param name="chain">Its blocks in memory.</param>
    internal void OnHeadMoved(IReadOnlyList<ExecutedBlock> removed, IEnumerable<ExecutedBlock> chain)
    {
        if (removed.Count > 0)
        {
            _lost.IntersectWith(_anchors.Values);
            _lost.UnionWith(removed.SelectMany(Of));
        }

        // A late lock can bring a block back, and two blocks can have one state root.
        if (_lost.Count > 0)
        {
            _lost.ExceptWith(chain.SelectMany(Of));
        }
    }

    private void Sweep()
    {
        foreach (Hash256 transaction in _anchors.Keys)
        {
            if (statuses.BlockOf(in transaction) is null)
            {
                _anchors.Remove(transaction);
                _early.Remove(transaction);
            }
        }

        _sweepAt = (2 * _anchors.Count) + Spare;
    }
}
