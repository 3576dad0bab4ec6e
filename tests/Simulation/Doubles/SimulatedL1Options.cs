using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;

namespace Cloud.Simulation.Doubles;

/// <summary>How L1 behaves in a simulation. Probabilities are from 0 to 1, each drawn from the seed.</summary>
public sealed record SimulatedL1Options
{
    /// <summary>Decides everything that is left to chance.</summary>
    public int Seed { get; init; }

    /// <summary>Probability that an L1 slot has no block.</summary>
    public double MissedBlocks { get; init; }

    /// <summary>Probability that a publication is lost on its way: it never lands unless it is sent again.</summary>
    public double Lost { get; init; }

    /// <summary>Probability that a publication waits for another block, at each block.</summary>
    public double Delayed { get; init; }

    /// <summary>Probability that a publication is turned away by the pool.</summary>
    public double Refused { get; init; }

    /// <summary>Probability, at each block, that blocks are taken back before it.</summary>
    public double Reorgs { get; init; }

    /// <summary>
    /// Probability that a reorganisation puts other blocks at the times of the old ones. These can include a checkpoint
    /// whose window the old blocks had closed.
    /// </summary>
    public double Rewrites { get; init; }

    /// <summary>What the contract allows.</summary>
    public IRollupContract Contract { get; init; } = ContractVersions.Newest;

    /// <summary>How long a proof can be vetoed; null for a contract without vetoes.</summary>
    public TimeSpan? ChallengePeriod { get; init; }

    /// <summary>Slots for which a call reserves the next place for a locked checkpoint.</summary>
    public ulong CallWindow { get; init; } = 2;

    /// <summary>Slots after which a message must be consumed; null for an L1 without forced inclusion.</summary>
    public ulong? ForcedAfter { get; init; }

    /// <summary>Most blocks that are taken back at a time, at least 1.</summary>
    public int MaxReorgDepth { get; init; } = 3;

    /// <summary>Blocks after which a block is final; more than <see cref="MaxReorgDepth"/>.</summary>
    public int FinalityDepth { get; init; } = 8;

    /// <summary>Checkpoints after which the ones before are proven, at the next block; 0 for no proofs.</summary>
    public int ProveEvery { get; init; } = 2;

    /// <summary>Until when it takes what is locked.</summary>
    public LateInclusion Late { get; init; } = new(32, 30);
}
