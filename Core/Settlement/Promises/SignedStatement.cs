using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;

namespace Cloud.Settlement.Promises;

/// <summary>A signature of a kind that the contract takes as evidence. It need not be valid.</summary>
/// <param name="Statement">What was signed.</param>
/// <param name="Signature">The signature.</param>
public readonly record struct SignedStatement(Statement Statement, Signature Signature)
{
    /// <summary>The signatures of a certificate.</summary>
    /// <param name="statement">What they sign.</param>
    /// <param name="signers">The certificate's signers.</param>
    /// <returns>One for each signer.</returns>
    public static IEnumerable<SignedStatement> Of(Statement statement, SignerSet signers)
    {
        ArgumentNullException.ThrowIfNull(signers);
        return signers.Signatures.Select(signature => new SignedStatement(statement, signature));
    }

    /// <summary>The signatures of a proof.</summary>
    /// <param name="proof">The proof.</param>
    /// <returns>All but those of batches and the attestations of flashblocks.</returns>
    public static IEnumerable<SignedStatement> In(TransactionProof proof)
    {
        ArgumentNullException.ThrowIfNull(proof);
        return proof is { Rungs: [ProofRung.Committed { Certificate: var commits }], Committee: { } committee }
            ? Of(
                commits.Proposal.StatementOf(AttestationKind.Commit, committee.ProposerAt(commits.View.Slot)),
                commits.Signers)
            : proof.Rungs.SelectMany(In);
    }

    internal static IEnumerable<SignedStatement> In(CheckpointCertificate? certificate) =>
        certificate is null ? [] : Of(certificate.Statement, certificate.Signers);

    private static IEnumerable<SignedStatement> In(ProofRung rung) => rung switch
    {
        ProofRung.Preconfirmed { Flashblock: var shown } => [new(shown.Payload.Statement, shown.Signature)],
        ProofRung.Proposed { Chunk: var chunk } => [new(chunk.Header.Statement, chunk.Signature)],
        ProofRung.Attested { Certificate: var quorum } => Of(quorum.Statement, quorum.Signers),
        ProofRung.Locked locked =>
            Of(locked.Certificate.Statement, locked.Certificate.Signers).Concat(In(locked.Attestations)),
        ProofRung.Checkpointed checkpointed => In(checkpointed.Certificate),
        _ => [],
    };
}
