using Cloud.Ethereum.Blocks;
using Cloud.Execution.State;

namespace Cloud.Replica.Blocks;

/// <summary>Estimates the memory that a block, or a part of one, takes until it is on disk.</summary>
internal static class HeldBytes
{
    /// <summary>No gas gives more bytes, apart from long logs. Short logs and calldata come closest.</summary>
    public const double MostPerGas = 0.2;

    // A transaction's decoded fields, receipt, statuses and index entries.
    private const int PerTransaction = 1536;

    // A change in the flashblock's layer and in the block's, and the trie nodes above it.
    private const int PerAccount = 768;
    private const int PerSlot = 768;

    /// <summary>The encoding counts twice, since a flashblock from another node has its own copy.</summary>
    public static long Of(Transaction transaction) => PerTransaction + (2L * transaction.Raw.Length);

    /// <summary>The bytes without long logs, and those of the long logs.</summary>
    public static (long Kept, long LongLogs) Of(
        ReadOnlySpan<Transaction> transactions, ReadOnlySpan<Receipt> receipts, ReadOnlySpan<StateChanges> changes)
    {
        (long kept, long longLogs) = (0, 0);
        foreach (Transaction transaction in transactions)
        {
            kept += Of(transaction);
        }

        foreach (Receipt receipt in receipts)
        {
            kept += receipt.PackedLogs is null ? receipt.LogBytes : 0;
            longLogs += receipt.PackedLogs?.Length ?? 0;
        }

        foreach (StateChanges part in changes)
        {
            foreach (AccountChange account in part.Accounts.Values)
            {
                kept += PerAccount + ((long)PerSlot * (account.Storage?.Count ?? 0));
            }

            foreach (ReadOnlyMemory<byte> code in part.Code.Values)
            {
                kept += code.Length;
            }
        }

        return (kept, longLogs);
    }
}
