using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.ForkChoice;

/// <summary>The rollup contract as of the newest settled L1 block: one that is final, or deep enough.</summary>
/// <param name="options">The depth, and how many blocks are remembered.</param>
internal sealed class SettledL1(ChainOptions options)
{
    private readonly List<State> _unsettled = [];

    /// <summary>The newest settled block; null while none is known.</summary>
    internal State? Newest { get; private set; }

    /// <summary>The newest block, settled or not; null while none is known.</summary>
    internal State? Head => _unsettled.LastOrDefault() ?? Newest;

    /// <summary>Adds L1's new head.</summary>
    internal void Add(State head)
    {
        _unsettled.Add(head);
        if (options.SettleDepth is { } depth && head.Block.Number >= depth)
        {
            SettleThrough(head.Block.Number - depth);
        }

        if (_unsettled.Count > options.MaxL1Blocks)
        {
            _unsettled.RemoveAt(0);
        }
    }

    internal void SettleThrough(ulong number)
    {
        int count = _unsettled.FindLastIndex(state => state.Block.Number <= number) + 1;
        Newest = count > 0 ? _unsettled[count - 1] : Newest;
        _unsettled.RemoveRange(0, count);
    }

    /// <summary>Forgets the blocks above one.</summary>
    internal void Rewind(ulong ancestor)
    {
        _unsettled.RemoveAll(state => state.Block.Number > ancestor);
        Newest = Newest?.Block.Number > ancestor ? null : Newest;
    }

    /// <summary>The contract after one L1 block.</summary>
    /// <param name="Block">The block.</param>
    /// <param name="LandsFrom">The first slot whose checkpoint a later block can take without a lock.</param>
    /// <param name="LockedFrom">The same with a lock.</param>
    /// <param name="TipSlot">The slot of the newest valid checkpoint; null for none.</param>
    /// <param name="Inbox">The messages from L1. Empty for a block from the journal, which does not keep them.</param>
    internal sealed record State(L1BlockRef Block, ulong LandsFrom, ulong LockedFrom, ulong? TipSlot, Inbox Inbox);
}
