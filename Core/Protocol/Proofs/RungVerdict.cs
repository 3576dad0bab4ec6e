namespace Cloud.Protocol.Proofs;

/// <summary>What checking one rung gave.</summary>
/// <param name="Status">The status that it is about.</param>
/// <param name="Fault">What is wrong with it.</param>
/// <param name="Detail">A sentence for the reader.</param>
/// <param name="ToConfirm">What it claims about L1; null for nothing.</param>
public sealed record RungVerdict(string Status, ProofFault Fault, string Detail, L1Anchor? ToConfirm)
{
    /// <summary>Whether no fault was found. Anybody can make such a rung with keys and L1 blocks of its own.</summary>
    public bool IsSound => Fault == ProofFault.None;

    /// <summary>Whether it is sound, and a trusted committee has signed it or L1 shows it.</summary>
    public bool IsValid { get; init; }
}
