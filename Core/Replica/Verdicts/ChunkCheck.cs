using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;

namespace Cloud.Replica.Verdicts;

/// <summary>What checking a chunk gave.</summary>
/// <param name="Verdict">The verdict.</param>
/// <param name="BlockHash">Hash of the block that the chunk's header names; zero where the chunk never came.</param>
/// <param name="Detail">The first difference, for logs; null where there is none.</param>
/// <param name="Evidence">Evidence against the producer; null where the verdict is no offence.</param>
public sealed record ChunkCheck(ChunkVerdict Verdict, Hash256 BlockHash, string? Detail = null, Evidence? Evidence = null)
{
    /// <summary>What executing a chunk as a whole says about it.</summary>
    internal static ChunkCheck Of(ChunkProposal proposal, in Hash256 blockHash, VerificationResult result)
    {
        ChunkVerdict verdict = VerdictOf(result);
        Evidence? evidence = EvidenceOf(proposal, result.Fault);
        return new ChunkCheck(verdict, blockHash, result is VerificationResult.Valid ? null : result.ToString(), evidence);
    }

    /// <summary>Null without a fault, and for a chunk from L1's blobs, which has no signature to blame.</summary>
    internal static Evidence? EvidenceOf(ChunkProposal proposal, ReexecutionFault? fault) =>
        fault is { } found && proposal.Signature != default
            ? new Evidence.InvalidChunk(proposal.WithoutBodies(), new ReexecutionClaim(found, Hash256.Zero))
            : null;

    internal static ChunkVerdict VerdictOf(VerificationResult result) => result switch
    {
        VerificationResult.Valid => ChunkVerdict.Valid,
        VerificationResult.StateMismatch => ChunkVerdict.StateMismatch,
        VerificationResult.FailedTransaction => ChunkVerdict.InvalidTransaction,
        VerificationResult.LimitsExceeded => ChunkVerdict.LimitExceeded,
        VerificationResult.ParentUnknown => ChunkVerdict.ParentNotFound,
        VerificationResult.TransactionsMissing => ChunkVerdict.TransactionsMissing,
        _ => ChunkVerdict.TimedOut,
    };
}
