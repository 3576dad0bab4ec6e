using Cloud.L1.Keys;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Signs that a checkpoint is in some blobs.</summary>
/// <param name="publication">The checkpoint.</param>
/// <param name="blobsHash">The hash of the blobs' versioned hashes.</param>
/// <param name="cancellationToken">Ends the wait.</param>
/// <returns>The signature, or why no key signs.</returns>
internal delegate Task<SigningOutcome> PublicationSigner(
    LatePublication publication, Hash256 blobsHash, CancellationToken cancellationToken);
