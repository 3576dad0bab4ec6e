using Cloud.Duties.Alarms;
using static System.FormattableString;

namespace Cloud.Replica.Production;

/// <summary>Reports exceptions of our own EVM. The builder leaves the transaction out. Thread-safe.</summary>
internal sealed class EvmFaults(AlarmRegistry? alarms)
{
    private static readonly AlarmKind EvmException = new(
        "evm-exception",
        AlarmSeverity.Degraded,
        "Check the disk. If it is sound, this is a bug: report the transaction and the exception in the log.")
    {
        Lifetime = TimeSpan.FromMinutes(10),
    };

    private long _count;

    /// <summary>Exceptions since the start.</summary>
    public long Count => Interlocked.Read(ref _count);

    /// <summary>Counts an exception and raises the alarm.</summary>
    public void Report(ulong slot, Transaction transaction, Exception exception)
    {
        Interlocked.Increment(ref _count);
        string cause = Invariant($"The EVM threw {exception.GetType().Name} in slot {slot} ")
            + $"on transaction {transaction.Hash}, which was left out of the block.";
        alarms?.Raise(EvmException, cause, exception: exception);
    }

    /// <summary>Raises the alarm for an exception that no block has met.</summary>
    public void ReportPrefetch(Transaction transaction, Exception exception) => alarms?.Raise(
        EvmException,
        $"The EVM threw {exception.GetType().Name} while it read ahead for transaction {transaction.Hash}.",
        exception: exception);
}
