using Cloud.Execution.State.Tries;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>How to open a <see cref="WorldState"/>.</summary>
public sealed record WorldStateOptions
{
    /// <summary>Least that <see cref="HistoryBlocks"/> may be: views of layers that are being flattened need a little history.</summary>
    public const int MinHistoryBlocks = 64;

    /// <summary>The value of <see cref="HistoryBlocks"/> that keeps the state of every block.</summary>
    public const int AllBlocks = int.MaxValue;

    /// <summary>How many flattened blocks back the state can be read, in blocks.</summary>
    public int HistoryBlocks { get; init; } = 8_192;

    /// <summary>What a flatten waits for.</summary>
    public LmdbSyncMode SyncMode { get; init; }

    /// <summary>Whether to read the folder as it is now, beside its owner. Nothing can be flattened.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Keeps the branches of stored blocks.</summary>
    internal BranchCache Branches { get; init; } = BranchCache.Process;
}
