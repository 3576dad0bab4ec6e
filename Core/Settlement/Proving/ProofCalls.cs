using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>Calldata for approvals and vetoes.</summary>
public static class ProofCalls
{
    /// <summary>Endorses a statement in the caller's name. It goes to the verifier.</summary>
    /// <param name="statement">The statement.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Approve(in Hash256 statement) => OfVerifier("approve", new AbiTuple().Add(statement));

    /// <summary>Shortens the challenge period of a proof that all provers have endorsed.</summary>
    /// <param name="number">A checkpoint that the proof covers.</param>
    /// <param name="proof">The signatures of the provers that have not approved it on L1.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Confirm(ulong number, ReadOnlySpan<byte> proof) =>
        new AbiTuple().Add(number).AddBytes(proof).EncodeCall(ContractArtifact.Rollup.Selector("confirmProof").Span);

    /// <summary>Stops the payouts under a proof and all later ones.</summary>
    /// <param name="number">A checkpoint that the proof covers.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Veto(ulong number) => RollupCalls.Query("veto", number);

    /// <summary>Takes the caller's veto back.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes LiftVeto() => RollupCalls.Query("liftVeto");

    /// <summary>Takes the caller's veto back if the proven tip has this hash.</summary>
    internal static Bytes LiftVetoAt(in Hash256 provenTip) =>
        new AbiTuple().Add(provenTip).EncodeCall(ContractArtifact.Rollup.Selector("liftVetoAt").Span);

    /// <summary>Takes back the proofs under a veto, given the last checkpoint below them.</summary>
    internal static Bytes Revoke(CheckpointRecord last) =>
        new AbiTuple().Add(last.Encode()).EncodeCall(ContractArtifact.Rollup.Selector("revokeProofs").Span);

    internal static Bytes OfVerifier(string function, AbiTuple? arguments = null) =>
        (arguments ?? new AbiTuple()).EncodeCall(ContractArtifact.AttestedVerifier.Selector(function).Span);
}
