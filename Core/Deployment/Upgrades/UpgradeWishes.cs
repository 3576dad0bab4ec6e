using Cloud.Deployment.Governance;

namespace Cloud.Deployment.Upgrades;

/// <summary>What an upgrade changes beside the code. A value that is null stays, or takes its default.</summary>
/// <param name="ChainId">Chain id of the L2. The code holds it, and no view gives it.</param>
internal sealed record UpgradeWishes(ulong ChainId)
{
    /// <summary>Epochs after its own in which an epoch may be proven.</summary>
    internal uint? ProofWindow { get; init; }

    /// <summary>Whether it is a council's mend, which must not fail for the gas of moving the ring.</summary>
    internal bool KeepsRing { get; init; }

    internal ProverSet? Standby { get; init; }

    /// <summary>Seconds without a proof after which the standby can take over.</summary>
    internal ulong? StandbyDelay { get; init; }

    internal Address? Council { get; init; }
}
