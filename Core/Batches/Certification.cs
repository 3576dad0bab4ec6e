namespace Cloud.Batches;

/// <summary>How the request for a certificate has ended.</summary>
internal enum Certification
{
    /// <summary>A quorum has signed, and the silos are told.</summary>
    Certified,

    /// <summary>This silo did not store it, too many members refuse for good, or it has expired.</summary>
    Refused,

    /// <summary>The own ledger or key has failed, and may sign the request later.</summary>
    NotSigned,

    /// <summary>The own ledger will never allow the request.</summary>
    Forbidden,
}
