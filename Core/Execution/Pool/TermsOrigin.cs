namespace Cloud.Execution.Pool;

/// <summary>Where a transaction's conditions come from. No signature covers them.</summary>
public enum TermsOrigin
{
    /// <summary>A client of this node, or a trusted peer.</summary>
    Trusted,

    /// <summary>Any other peer. They give way to a trusted peer's copy without conditions.</summary>
    Stranger,

    /// <summary>This node before a restart, or the rollup's former host. The sender was charged there.</summary>
    Returning,
}
