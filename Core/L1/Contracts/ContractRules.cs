namespace Cloud.L1.Contracts;

/// <summary>What a version of the rollup's contracts allows. No other code compares versions.</summary>
/// <param name="Version">From <see cref="RollupCalls.OldestVersion"/> to <see cref="RollupCalls.Version"/>.</param>
public readonly record struct ContractRules(ulong Version)
{
    /// <summary>Whether a locked checkpoint is accepted after its inclusion window.</summary>
    public bool TakesLocks => Version >= 2;

    /// <summary>Whether the rollup has a portal, with withdrawals and forced transactions.</summary>
    internal bool HasPortal => Version >= 2;

    /// <summary>Whether a lock names its blobs, so that anybody may post it, also in a batch.</summary>
    public bool LocksNameBlobs => Version >= 3;

    /// <summary>Whether a call reserves the next place, and only a proposer that takes the place pays.</summary>
    public bool ReservesCalledPlace => Version >= 3;

    /// <summary>Whether the contract commits to block 0, so that anybody can check a genesis file.</summary>
    public bool CommitsToGenesis => Version >= 3;

    /// <summary>Whether a proof needs a quorum's attestations, and can be vetoed.</summary>
    public bool HasVetoes => Version >= 3;

    /// <summary>Whether the rollup has a governor, an allow-list, a roll call and a fee vault.</summary>
    public bool IsGoverned => Version >= 3;

    /// <summary>Whether a token payment that fails becomes a claim. The bridge then has other addresses.</summary>
    public bool HasTokenClaims => Version >= 3;

    /// <summary>Whether signing past a lock costs stake, and a false entry costs without a proven gap.</summary>
    public bool SlashesBrokenLocks => Version < 3;

    /// <summary>Whether anybody can post a checkpoint's data again, at any depth.</summary>
    public bool MendsData => Version >= 4;

    /// <summary>Whether the lock of a rival removes a checkpoint that the provers object to, and ends a call.</summary>
    public bool YieldsToRivals => Version >= 4;

    /// <summary>Whether a proof can need two implementations, and what they dispute can be rolled back.</summary>
    internal bool HasProverGroups => Version >= 4;

    /// <summary>Whether a veto can name its proof by a hash.</summary>
    internal bool HasNamedVetoes => Version >= 4;

    /// <summary>Whether a commit and a skip of one view cost stake.</summary>
    public bool JudgesSkips => Version >= 4;

    /// <summary>Whether a deployment can put its genesis file on L1. An upgraded rollup has none there.</summary>
    internal bool PublishesGenesis => Version >= 4;

    /// <summary>Whether the rollup can have standby provers, a council and seats, and can eject and revoke.</summary>
    public bool HasRemedies => Version >= 4;
}
