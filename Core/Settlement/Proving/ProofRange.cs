using Cloud.L1.Contracts;
using Cloud.Settlement.Following;

namespace Cloud.Settlement.Proving;

/// <summary>Where the next proof ends. All provers must find the same place from the same L1 block.</summary>
/// <remarks>
/// A proof covers an epoch, and the rest of a batch that begins in it. A quiet chain posts batches, and a proof of it
/// covers several epochs, unless a message from L1 or a withdrawal waits for it. After a long stall it takes further
/// epochs, until it leaves no overdue message behind.
/// </remarks>
public static class ProofRange
{
    /// <summary>The epochs that one proof of a quiet chain covers: at most a quarter of the proof window.</summary>
    /// <param name="clock">The contract's time.</param>
    /// <returns>From 1 to 4.</returns>
    public static uint QuietEpochs(RollupClock clock) => clock.QuietEpochs;

    /// <summary>The place in the chain of the proof's last checkpoint; null while no proof is due.</summary>
    /// <param name="chain">The followed checkpoints.</param>
    /// <param name="from">The place of the proven one, which is not the last.</param>
    /// <param name="clock">The contract's time.</param>
    /// <param name="timestamp">That of the newest L1 block.</param>
    /// <param name="overdue">The messages that it must have; null for none.</param>
    internal static int? FindEnd(
        IReadOnlyList<FollowedCheckpoint> chain,
        int from,
        RollupClock clock,
        ulong timestamp,
        OverdueMessages? overdue = null)
    {
        // A follower that has stopped inside a batch still proves what came before it.
        int count = chain.Count;
        while (count > from + 1 && chain[count - 1].Posted.Record.IsInsideBatch)
        {
            count--;
        }

        if (count == from + 1)
        {
            return null;
        }

        ulong first = clock.EpochOf(chain[from + 1].Posted.Record.Slot);
        ulong last = first + QuietEpochs(clock) - 1;

        // A restart can forget which checkpoints had withdrawals. In the end provers agree without knowing that.
        bool heedsWithdrawals = !IsOver(last);
        bool hasWithdrawals = false;
        int to = from;
        for (ulong epoch = first; ; epoch++)
        {
            while (to + 1 < count
                && (clock.EpochOf(chain[to + 1].Posted.Record.Slot) <= epoch || chain[to].Posted.Record.IsInsideBatch))
            {
                hasWithdrawals |= chain[++to].MayHaveWithdrawals;
            }

            if (to + 1 == count && !IsOver(epoch))
            {
                return null;
            }

            bool isQuiet = chain[to - 1].Posted.Record.IsInsideBatch
                && chain[to].Posted.Record.DepositCount == chain[from].Posted.Record.DepositCount
                && !(heedsWithdrawals && hasWithdrawals);
            if ((!isQuiet || epoch >= last) && overdue?.AreLeftBy(chain[to].Posted.Record) != true)
            {
                return to;
            }
        }

        bool IsOver(ulong epoch) => timestamp >= clock.DeadlineOf(((epoch + 1) * clock.EpochSlots) - 1);
    }
}
