namespace Cloud.Execution.Inclusion;

/// <summary>What a sender asks for besides the transaction. It is not signed, and no block carries it.</summary>
/// <param name="Anchor">The block hash or state root that the transaction was made against; null for any.</param>
/// <param name="Conditions">When the transaction may be included; null for always.</param>
public readonly record struct InclusionTerms(Hash256? Anchor, Conditions? Conditions = null)
{
    /// <summary>Whether the sender asks for nothing.</summary>
    public bool IsEmpty => Anchor is null && Conditions is null;
}
