using System.Collections.Immutable;

namespace Cloud.Protocol.Deposits;

/// <summary>Tells whether an inbox can never have the messages that a slot has consumed.</summary>
/// <remarks>
/// A running hash does not commit to L1 blocks. So a message that a reorganisation took back gives the same hash if it
/// is mined again at the same index, however late. Only another message at that index rules it out.
/// </remarks>
public static class DisplacedDeposits
{
    /// <summary>Whether the inbox has another message in the place of one that the slot consumed.</summary>
    /// <param name="inbox">The inbox of an L1 block that cannot be reorganised.</param>
    /// <param name="before">The running hash before the slot.</param>
    /// <param name="inHash">The running hash that the slot names.</param>
    /// <param name="transactions">Hashes of the transactions of its first chunk; null if they are not known.</param>
    /// <returns>False where the inbox has the slot's messages, can still get them, or too little is known.</returns>
    public static bool Exist(Inbox inbox, in Hash256 before, in Hash256 inHash, ImmutableArray<Hash256>? transactions)
    {
        ArgumentNullException.ThrowIfNull(inbox);
        if (inbox.CountAt(inHash) is not null || inbox.CountAt(before) is not { } consumed)
        {
            return false;
        }

        // The chunk begins with its deposits. Had they all matched, the inbox would know the slot's hash.
        return inbox.Count - consumed >= (ulong)DepositLimits.Default.Messages
            || (transactions is { } own
                && inbox.Transactions(consumed, inbox.Count).Zip(own).Any(pair => pair.First.Hash != pair.Second));
    }
}
