namespace Cloud.Replica.ForkChoice;

/// <summary>The views of the chain, each at most as high as the one before it.</summary>
public enum Tip
{
    /// <summary>Sealed by its proposer and re-executed here.</summary>
    Proposed,

    /// <summary>It and all before it have a chunk certificate.</summary>
    Attested,

    /// <summary>In a checkpoint that a quorum has locked: whoever has the votes may publish it.</summary>
    Locked,

    /// <summary>In a checkpoint on L1.</summary>
    Checkpointed,

    /// <summary>Covered by a proof on L1.</summary>
    Proven,

    /// <summary>In a final L1 block, its proof has outlasted its challenge period without a veto.</summary>
    Finalized,
}
