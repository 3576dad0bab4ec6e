namespace Cloud.Simulation.Pipeline;

/// <summary>A defect that is planted to see that the invariants find it.</summary>
public enum PlantedDefect
{
    /// <summary>None.</summary>
    None,

    /// <summary>The signing ledger's storage says that a record is durable before it is, and takes any writer: signatures leave before they are recorded.</summary>
    SignBeforeStoring,

    /// <summary>Everybody counts one signer too few as a quorum.</summary>
    QuorumOneShort,

    /// <summary>What a reorganisation takes out of the chain does not come back into the pool.</summary>
    ReorgLosesTransactions,

    /// <summary>A restored key takes its old slashing-protection data for complete, and signs on at once.</summary>
    RestoreSignsOn,

    /// <summary>Proposers publish a checkpoint in the place of one that was called for.</summary>
    IgnoresCalls,

    /// <summary>The nodes know no deadline of forced inclusion, and no bound that keeps them within it.</summary>
    IgnoresForcedInclusion,

    /// <summary>The nodes take a checkpoint with a wrong body for a good one.</summary>
    AcceptsWrongBodies,

    /// <summary>The nodes take a roll-back for an invalidation, which leaves its slot open.</summary>
    IgnoresRollBacks,
}
