using System.Collections.Immutable;

namespace Cloud.Duties.Memory;

/// <summary>The bytes that outside input may make a process, or one of its rollups, hold. Thread-safe.</summary>
/// <remarks>
/// Each kind of data has a fixed part of the process's memory limit, so that a flood of one kind takes nothing from
/// another. The parts add up to 21/32. The rest is for the runtime, the state's caches and garbage.
/// </remarks>
internal sealed class MemoryBudget : IDisposable
{
    // A rollup that is alone gets nearly everything, and a second one can still begin to take its half.
    private const double RollupFraction = 7.0 / 8;

    // In 32nds of the memory limit, in the order of MemoryPart.
    private static readonly ImmutableArray<int> Sizes = [5, 2, 2, 1, 2, 4, 1, 2, 2];

    private readonly ImmutableArray<MemoryShare> _parts;

    /// <summary>A budget for the memory that the runtime may use: the GC's hard limit, or the machine's.</summary>
    public MemoryBudget()
        : this(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
    {
    }

    /// <summary>A budget for a process with a memory limit in bytes.</summary>
    public MemoryBudget(long memoryLimit)
        : this(Sizes.Select(size => new MemoryShare(memoryLimit / 32 * size)))
    {
    }

    private MemoryBudget(IEnumerable<MemoryShare> parts) => _parts = [.. parts];

    /// <summary>The budget that all rollups of this process share.</summary>
    public static MemoryBudget Process { get; } = new();

    public MemoryShare this[MemoryPart part] => _parts[(int)part];

    /// <summary>Opens one rollup's share of each part. Disposing of it gives back all that its holders have.</summary>
    public MemoryBudget OpenRollup() => Open(RollupFraction);

    /// <summary>Opens a share of each part; see <see cref="MemoryShare.Open"/>.</summary>
    public MemoryBudget Open(double fraction) => new(_parts.Select(part => part.Open(fraction)));

    /// <summary>Opens the share of one of several stores that keep <see cref="MemoryPart.History"/>.</summary>
    public MemoryShare OpenHistory() => this[MemoryPart.History].Open(0.5);

    public void Dispose()
    {
        foreach (MemoryShare part in _parts)
        {
            part.Dispose();
        }
    }
}

/// <summary>The kinds of data in a <see cref="MemoryBudget"/>. Their names are labels of metrics.</summary>
internal enum MemoryPart
{
    /// <summary>Transactions and state changes of the blocks that are not on disk yet.</summary>
    Blocks,

    /// <summary>The logs of those blocks.</summary>
    Logs,

    /// <summary>Events, statuses, proofs and flashblocks that are kept for clients that ask later.</summary>
    History,

    /// <summary>Transactions that wait.</summary>
    Mempool,

    /// <summary>Bytecode and its translations. All rollups use one cache.</summary>
    Code,

    /// <summary>Clients' requests, and the answers and pushes that they have not read yet.</summary>
    Answers,

    /// <summary>Clients' filters and subscriptions.</summary>
    Filters,

    /// <summary>What peers, members and senders on L1 make a node keep, such as queues and evidence.</summary>
    Peers,

    /// <summary>Open connections, without their requests and answers.</summary>
    Connections,
}
