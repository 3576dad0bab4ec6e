using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Publishing;

/// <summary>A certified checkpoint with everything that posting it takes. Whoever has one can pack it; L1 wants a signature of the blobs besides.</summary>
/// <param name="Header">The checkpoint.</param>
/// <param name="Certificate">The quorum's signatures on it; they travel with the data. Null where the rollup has no committee.</param>
/// <param name="Chunks">Its chunks in order, with bodies.</param>
/// <param name="NotBefore">The earliest instant at which sending is of use.</param>
/// <param name="Expires">After it the checkpoint cannot land any more.</param>
/// <param name="InvalidateFirst">Number of a checkpoint with bad attestations that has to go in the same transaction; null for none.</param>
public sealed record CheckpointPublication(
    CheckpointHeader Header,
    CheckpointCertificate? Certificate,
    ImmutableArray<ChunkProposal> Chunks,
    DateTimeOffset NotBefore,
    DateTimeOffset Expires,
    ulong? InvalidateFirst = null)
{
    /// <summary>Whether only the blobs are wanted, for a lock vote. They do not depend on L1's inbox.</summary>
    /// <remarks>A lock must be able to complete after L1 has taken a deposit back, or it can never be voided.</remarks>
    public bool IsForLockVote { get; init; }
}
