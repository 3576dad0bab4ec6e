using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>The last week's changes to stakes and seats, from the watcher's store. One writer, many readers.</summary>
/// <param name="watcher">Has the contract's events, also those from before a restart.</param>
/// <param name="l1Slot">L1's block time.</param>
internal sealed class StakeLog(StoredWatcher watcher, TimeSpan l1Slot)
{
    // The watcher waits for each read.
    private const ulong BlocksPerRead = 1024;

    private readonly ulong _keptBlocks = (ulong)(TimeSpan.FromDays(7) / l1Slot);
    private volatile ImmutableList<StakeEvent> _recent = [];
    private Hash256 _head;

    // The first block that was not final when it was read.
    private ulong _next;

    /// <summary>The events, oldest first.</summary>
    public ImmutableList<StakeEvent> Recent => _recent;

    /// <summary>Reads what is new, and what a reorganisation may have changed.</summary>
    /// <param name="view">L1 at present.</param>
    public void Refresh(WatcherView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        if (view.Head.Hash == _head)
        {
            return;
        }

        ulong head = view.Head.Number;
        ulong oldest = head - Math.Min(head, _keptBlocks);

        // The final block goes back when the node leaves a false chain.
        ulong from = Math.Max(oldest, Math.Min(Math.Min(_next, view.FinalizedNumber + 1), head));
        List<StakeEvent> events = [.. _recent.Where(one => one.Block.Number >= oldest && one.Block.Number < from)];
        for (ulong first = from; first <= head; first += BlocksPerRead)
        {
            ulong last = Math.Min(head, first + BlocksPerRead - 1);
            if (watcher.Find<List<L1Log>>(log => [.. log.ReadBlocks(first, last).SelectMany(static one => one.Logs)])
                is not { } logs)
            {
                // The watcher is filling its store again.
                return;
            }

            events.AddRange(StakeEvent.ReadAll(logs));
        }

        (_recent, _head, _next) = ([.. events], view.Head.Hash, view.FinalizedNumber + 1);
    }

    /// <summary>A validator's penalties: those of the last week, and its equivocations of any age.</summary>
    /// <param name="validator">The validator.</param>
    /// <returns>The penalties, newest first.</returns>
    public IEnumerable<StakeEvent> PenaltiesOf(Address validator) => _recent
        .Where(one => one.IsPenalty && one.Validator == validator)
        .Union(
            from paid in watcher.LastView?.State.Punishments ?? []
            where paid.Validator == validator
            select new StakeEvent(StakeEventKind.Equivocation, validator, paid.Block, paid.Transaction)
            {
                Slot = paid.Slot, Amount = paid.Amount, Reporter = paid.Reporter,
            })
        .OrderByDescending(static one => one.Block.Number);
}
