namespace Cloud.Testing.Dev;

/// <summary>What a test can take a transaction to: the statuses from the weakest on, and a broken promise.</summary>
public enum DevStatus
{
    /// <summary>The proposer has signed a flashblock with it.</summary>
    Preconfirmed,

    /// <summary>Its block is sealed.</summary>
    Proposed,

    /// <summary>A quorum has signed it.</summary>
    Attested,

    /// <summary>Its place in the chain is final.</summary>
    Committed,

    /// <summary>A quorum has locked its checkpoint.</summary>
    Locked,

    /// <summary>Its checkpoint is on L1.</summary>
    Checkpointed,

    /// <summary>L1 has accepted its proof.</summary>
    Proven,

    /// <summary>No veto can take it back.</summary>
    Finalized,

    /// <summary>The node has reported that a promise for it is broken.</summary>
    Broken,
}
