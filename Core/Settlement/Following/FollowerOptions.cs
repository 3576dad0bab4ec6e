using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Deposits;

namespace Cloud.Settlement.Following;

/// <summary>What a follower has to know of the rollup.</summary>
public sealed record FollowerOptions
{
    /// <summary>Header of block 0.</summary>
    public required BlockHeader Genesis { get; init; }

    /// <summary>How transactions are decoded.</summary>
    public required TransactionRules Transactions { get; init; }

    /// <summary>How many messages from L1 a slot may consume.</summary>
    public DepositLimits Deposits { get; init; } = DepositLimits.Default;

    /// <summary>Most chunks of a slot. A checkpoint with more is none, whoever signed it.</summary>
    public int MaxChunks { get; init; } = int.MaxValue;

    /// <summary>Checkpoints in one step, from 1.</summary>
    public int MaxPerStep { get; init; } = 32;

    /// <summary>How long one chunk may take to execute.</summary>
    public TimeSpan ChunkTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether checkpoints go to disk.</summary>
    public bool Flatten { get; init; } = true;

    /// <summary>How many final blocks a restart executes again, unless their proof is final.</summary>
    public ulong MaxUnprovenBlocks { get; init; }

    /// <summary>Older checkpoints go to disk when the state in memory has used more gas, final or not.</summary>
    internal ulong MaxGasInMemory { get; init; } = 500_000_000;
}
