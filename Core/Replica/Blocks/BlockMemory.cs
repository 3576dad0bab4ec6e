using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;

namespace Cloud.Replica.Blocks;

/// <summary>Keeps the blocks that are not on disk yet within the memory budget. Called in turns only.</summary>
/// <remarks>
/// Logs are the cheapest bytes, and nothing that follows depends on them, so the oldest go to disk. Transactions and
/// state changes must stay until their block settles. So the node builds smaller blocks as their room runs out.
/// </remarks>
/// <param name="budget">The rollup's share.</param>
/// <param name="folder">Where logs go.</param>
/// <param name="alarms">Null for nobody.</param>
internal sealed class BlockMemory(MemoryBudget budget, string folder, AlarmRegistry? alarms) : IDisposable
{
    private const long LogFileBytes = 4L << 30;

    private static readonly AlarmKind Short = new(
        "memory-short",
        AlarmSeverity.Degraded,
        "The node builds smaller blocks until older ones settle. If this recurs, give the process more memory.");

    private readonly MemoryShare _blocks = budget[MemoryPart.Blocks];
    private readonly MemoryShare _logs = budget[MemoryPart.Logs];
    private readonly MemoryShare _open = budget[MemoryPart.Blocks].Open(1);
    private readonly LogFile _file = new(folder, LogFileBytes);
    private long _kept;

    /// <summary>For the chunks that wait for their parent.</summary>
    public MemoryShare Waiting { get; } = budget[MemoryPart.Peers].Open(0.5);

    /// <summary>The gas that the next block may have, so that it takes at most half of the room that is left.</summary>
    public ulong GasRoom => (ulong)(Math.Max(0, _blocks.Limit - _kept) / 2 / HeldBytes.MostPerGas);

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
            if (!_file.HasRoom(oldest.Bytes.LongLogs, blocks.Min(static one => one.LogsAt) ?? _file.End))
            {
                // They stay in memory, and make the next blocks smaller.
                (kept, logs) = (kept + logs - limit, limit);
                break;
            }

            oldest.LogsAt = _file.End;
            _file.Move(oldest.Receipts);
            logs -= oldest.Bytes.LongLogs;
        }

        _logs.Resize(logs);
        _kept = kept;
        _blocks.Resize(kept);
        long most = _blocks.Limit;
        alarms?.Update(
            Short,
            kept > most / 8 * 7 ? $"Blocks that are not settled take {kept >> 20} of {most >> 20} MiB." : null);
    }

    /// <summary>Counts the blocks under execution by their gas. <see cref="GasRoom"/> has left them room.</summary>
    public void CountOpen(IEnumerable<PendingBlock> blocks) =>
        _open.Resize((long)(blocks.Sum(static block => (double)block.Header.GasUsed) * HeldBytes.MostPerGas));

    public void Dispose() => _file.Dispose();

    private static long LogsInMemory(ExecutedBlock block) => block.LogsAt is null ? block.Bytes.LongLogs : 0;
}
