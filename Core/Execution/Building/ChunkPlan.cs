using Cloud.Protocol.Time;

namespace Cloud.Execution.Building;

/// <summary>The chunk that a builder is to build.</summary>
public sealed record ChunkPlan
{
    /// <summary>The state after the parent block.</summary>
    public required IStateLayer Parent { get; init; }

    /// <summary>The block.</summary>
    public required ChunkContext Context { get; init; }

    /// <summary>What the chunk may use besides its deposits. Its gas is also bounded by the block's gas limit.</summary>
    public required ChunkLimits Limits { get; init; }

    /// <summary>Most bytes of signed transactions before compression, at least the data of the limits.</summary>
    public long MaxRawData { get; init; } = long.MaxValue;

    /// <summary>When its flashblocks close. A builder that resumes a chunk takes the schedule of the first run.</summary>
    public required FlashblockSchedule Schedule { get; init; }

    /// <summary>Where its transactions come from; by default the mempool.</summary>
    public IChunkOrdering Ordering { get; init; } = PoolOrdering.Instance;

    /// <summary>Shortest time between flashblocks that close before their time, because there is something to show; zero where all wait for their time.</summary>
    public TimeSpan FlashblockSpacing { get; init; }

    /// <summary>Most flashblocks of the chunk. Those of the schedule have precedence over early ones.</summary>
    public int MaxFlashblocks { get; init; } = int.MaxValue;

    /// <summary>Fewest transactions, without deposits, with which the first flashblock closes early.</summary>
    public int MinTransactions { get; init; }

    /// <summary>Highest gas limit of a transaction that is taken: how late one transaction can make a flashblock. Larger ones stay in the pool.</summary>
    public ulong MaxTransactionGas { get; init; } = ulong.MaxValue;

    /// <summary>Runs a slow call beside the builder, and completes after it; null where the builder runs all.</summary>
    internal Func<Action, Task>? RunAside { get; init; }
}
