namespace Cloud.Settlement.Watching;

/// <summary>What a watcher of the rollup contract has to know.</summary>
public sealed record WatcherOptions
{
    /// <summary>The rollup contract.</summary>
    public required Address Rollup { get; init; }

    /// <summary>The deployment's genesis hash.</summary>
    public required Hash256 GenesisHash { get; init; }

    /// <summary>Height of the block in which the contract was deployed, or of one before it.</summary>
    public ulong DeploymentBlock { get; init; }

    /// <summary>
    /// Height of the first block whose events the readers need, such as that of a snapshot's checkpoint. The contract's
    /// state before it is found in the events just below. Null for whatever is stored, or else for the deployment.
    /// </summary>
    public ulong? FirstBlock { get; init; }

    /// <summary>Most blocks in one question for events, from 1. Fewer are asked for where a node takes no more; that is found out.</summary>
    public ulong LogRange { get; init; } = 10_000;

    /// <summary>The deepest reorganisation that is followed, in L1 blocks, 2 or more. Blocks further down are taken as they are.</summary>
    public int ReorgDepth { get; init; } = 96;

    /// <summary>The slots of an epoch, from 1. Without it the state keeps proven epochs' committees too.</summary>
    internal ulong? EpochSlots { get; init; }

    /// <summary>Blocks with events between two stored snapshots of the contract's state, from 1.</summary>
    internal ulong SnapshotInterval { get; init; } = 256;

    /// <summary>The clock by which L1's blocks are made.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Height of the block at which a watcher begins that has read nothing.</summary>
    internal ulong StartBlock => Math.Max(DeploymentBlock, FirstBlock ?? 0);
}
