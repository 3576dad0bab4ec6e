using Cloud.Execution.Inclusion;
using Cloud.Replica.Blocks;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Head;

/// <summary>The terms of transactions that are not settled. Called in turns only, except for Find.</summary>
/// <remarks>Blocks carry no terms, so a transaction of a lost slot gets its terms back from here.</remarks>
internal sealed class TransactionTerms(TransactionStatuses statuses)
{
    // Room for terms that arrive ahead of their transactions. It also makes the sweeps rare.
    private const int Spare = 4096;

    // Held for each write to the terms, and for reads outside a turn.
    private readonly Lock _gate = new();
    private readonly Dictionary<Hash256, InclusionTerms> _terms = [];
    private readonly HashSet<Hash256> _early = [];
    private readonly HashSet<Hash256> _lost = [];
    private int _sweepAt = Spare;

    /// <summary>Block hashes and state roots that have left the chain, at least those that are an anchor.</summary>
    internal IReadOnlySet<Hash256> Lost => _lost;

    /// <summary>Whether terms have arrived ahead of their transaction, and are not in the journal.</summary>
    internal bool HasEarly => _early.Count > 0;

    /// <summary>What names a block as an anchor.</summary>
    internal static Hash256[] Of(ExecutedBlock block) => [block.Hash, block.Header.StateRoot];

    /// <summary>Thread-safe: the builder commits flashblocks to the mempool outside a turn.</summary>
    internal InclusionTerms Find(Hash256 transaction)
    {
        lock (_gate)
        {
            return _terms.GetValueOrDefault(transaction);
        }
    }

    /// <summary>Records a submission. One without terms ends those of an earlier submission.</summary>
    internal void Set(in Hash256 transaction, in InclusionTerms terms)
    {
        _early.Remove(transaction);
        lock (_gate)
        {
            if (terms.IsEmpty)
            {
                _terms.Remove(transaction);
                return;
            }

            if (_terms.Count >= _sweepAt)
            {
                Sweep();
            }

            _terms[transaction] = terms;
        }
    }

    /// <summary>Records terms that cannot be journaled yet, because their transaction has no status.</summary>
    internal void SetEarly(in Hash256 transaction, in InclusionTerms terms)
    {
        Set(in transaction, in terms);
        _early.Add(transaction);
    }

    /// <summary>Gives early terms for the journal, once, if their transaction has a status now.</summary>
    internal InclusionTerms? TakeEarly(Hash256 transaction) =>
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
            _lost.IntersectWith(_terms.Values.Select(static terms => terms.Anchor).OfType<Hash256>());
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
        foreach (Hash256 transaction in _terms.Keys)
        {
            if (statuses.BlockOf(in transaction) is null)
            {
                _terms.Remove(transaction);
                _early.Remove(transaction);
            }
        }

        _sweepAt = (2 * _terms.Count) + Spare;
    }
}
