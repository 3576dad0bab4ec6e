namespace Cloud.Gateway.JsonRpc;

/// <summary>The names that blocks go by (execution-apis, and four of this chain's own).</summary>
internal enum BlockTag
{
    /// <summary>The oldest block.</summary>
    Earliest,

    /// <summary>The newest final block.</summary>
    Finalized,

    /// <summary>The newest block on L1.</summary>
    Safe,

    /// <summary>The newest block that is proven on L1.</summary>
    Proven,

    /// <summary>The newest block that is locked or on L1.</summary>
    Locked,

    /// <summary>The newest block that is final, locked or on L1. Only where L1 takes late locks.</summary>
    Committed,

    /// <summary>The newest block with the signatures of a quorum.</summary>
    Attested,

    /// <summary>See <see cref="Eth.SealGate"/>; <c>unsafe</c> is another word for it.</summary>
    Latest,

    /// <summary>The block that a transaction sent now would get into, as far as it exists.</summary>
    Pending,
}
