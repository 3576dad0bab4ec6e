using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>The messages from L1 without which the contract refuses a proof (<c>MessageOverdue</c>).</summary>
/// <param name="Inbox">All messages.</param>
/// <param name="Before">Those that were queued before this time are overdue, in Unix seconds.</param>
internal sealed record OverdueMessages(Inbox Inbox, ulong Before)
{
    /// <summary>Those that had waited for longer than a delay when the present epoch began.</summary>
    /// <remarks>
    /// So all provers agree for a whole epoch. The contract allows the time of a proof more, which is above two epochs.
    /// </remarks>
    /// <param name="view">L1.</param>
    /// <param name="clock">The contract's time.</param>
    /// <param name="delay">In seconds.</param>
    /// <param name="revokedAt">The last revocation, with which every wait begins anew, in Unix seconds.</param>
    public static OverdueMessages Of(WatcherView view, RollupClock clock, ulong delay, ulong revokedAt)
    {
        ulong now = clock.StartOf((clock.EpochAt(view.Head.Timestamp) ?? 0) * clock.EpochSlots);
        return new(view.State.Inbox, revokedAt + delay < now ? now - delay : 0);
    }

    /// <summary>Whether a proof that ends with a checkpoint would leave one behind.</summary>
    public bool AreLeftBy(CheckpointRecord last) => last.DepositCount >= Inbox.Forgotten
        && last.DepositCount < Inbox.Count && Inbox[last.DepositCount + 1].Timestamp < Before;
}
