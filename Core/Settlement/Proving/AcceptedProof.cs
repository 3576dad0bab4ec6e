namespace Cloud.Settlement.Proving;

/// <summary>A proof that a contract with vetoes has accepted.</summary>
/// <param name="From">Number of its first checkpoint.</param>
/// <param name="To">Number of its last checkpoint.</param>
/// <param name="PayableAt">The end of its challenge period, in Unix seconds.</param>
/// <param name="Statement">What its provers signed; zero once all of them have.</param>
/// <param name="IsVetoed">Whether a veto holds it or an earlier proof.</param>
public sealed record AcceptedProof(ulong From, ulong To, ulong PayableAt, Hash256 Statement, bool IsVetoed)
{
    /// <summary>Whether all provers have endorsed it, so that the short challenge period applies.</summary>
    public bool IsUnanimous => Statement.IsZero;

    /// <summary>Whether a prover may build on it unchecked, at a time in Unix seconds.</summary>
    internal bool NeedsNoCheckAt(ulong now) => !IsVetoed && (IsUnanimous || PayableAt <= now);
}
