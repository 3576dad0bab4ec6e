using Cloud.Duties.Memory;
using Cloud.Settlement.Alarms;

namespace Cloud.Replica.Chains;

/// <summary>Keeps the blocks that are not on disk yet within the memory budget. Called in turns only.</summary>
/// <remarks>
/// Logs are the cheapest bytes, and nothing that follows depends on them, so the oldest go to disk. Transactions and
/// state changes must stay until their block settles. So the node builds smaller blocks as their room runs out.
/// </remarks>
/// <param name="budget">The rollup's share.</param>
/// <param name="folder">Where logs go.</param>
/// <param name="alarms">Null for nobody.</param>
internal sealed class BlockMemory(MemoryBudget budget, string folder, AlarmRegistry? alarms)
{
    private static readonly AlarmKind Short = new(
        "memory-short",
        AlarmSeverity.Degraded,
        "The node builds smaller blocks until older ones settle. If this recurs, give the process more memory.");

    private readonly MemoryShare _blocks = budget[MemoryPart.Blocks];
    private readonly MemoryShare _logs = budget[MemoryPart.Logs];

    /// <summary>The gas that the next block may have, so that it takes at most half of the room that is left.</summary>
    public ulong GasRoom => (ulong)(Math.Max(0, _blocks.Limit - _blocks.Used) / 2 / HeldBytes.MostPerGas);

    /// <summary>Counts all blocks that are in memory.</summary>
    /// <exception cref="Storage.StorageException">Logs cannot be written.</exception>
    public void Count(IReadOnlyCollection<ExecutedBlock> blocks)
    {
        (long kept, long logs) = (0, 0);
        foreach (ExecutedBlock block in blocks)
        {
            kept += block.Bytes.Kept;
            logs += LogsInMemory(block);
        }

        for (long limit = _logs.Limit; logs > limit;)
        {
            ExecutedBlock oldest = blocks.Where(static one => LogsInMemory(one) > 0).MinBy(static one => one.Number)!;
            LogFile.Move(oldest.Receipts, folder);
            logs -= oldest.Bytes.LongLogs;
            oldest.HasLogsOnDisk = true;
        }

        _logs.Resize(logs);
        _blocks.Resize(kept);
        long most = _blocks.Limit;
        alarms?.Update(
            Short,
            kept > most / 8 * 7 ? $"Blocks that are not settled take {kept >> 20} of {most >> 20} MiB." : null);
    }

    private static long LogsInMemory(ExecutedBlock block) => block.HasLogsOnDisk ? 0 : block.Bytes.LongLogs;
}
