using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Slashing;

/// <summary>What the rollup contract calls a fault: a validator pays once for each.</summary>
/// <param name="Kind">Kind of the messages of which there are two, or a number of its own where a promise was broken.</param>
/// <param name="Slot">The slot.</param>
public readonly record struct ContractFault(byte Kind, ulong Slot)
{
    private const byte BrokenLock = 100;
    private const byte FalseEntry = 101;
    private const byte SkippedCommit = 102;

    /// <summary>What evidence shows.</summary>
    /// <param name="evidence">The evidence.</param>
    /// <returns>Null for what the contract cannot judge by signatures alone.</returns>
    public static ContractFault? Of(Evidence evidence) => evidence switch
    {
        Evidence.Equivocation equivocation => new ContractFault((byte)equivocation.Duty.Kind, equivocation.Duty.Slot),
        Evidence.LockPassedBy passed => new ContractFault(BrokenLock, passed.Lock.Checkpoint.Slot),
        Evidence.FalseEntry entry => new ContractFault(FalseEntry, entry.Slot),
        Evidence.SkippedCommit skipped => new ContractFault(SkippedCommit, skipped.Slot),
        _ => null,
    };
}
