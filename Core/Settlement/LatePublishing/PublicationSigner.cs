using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Signs that a checkpoint is in some blobs.</summary>
/// <param name="publication">The checkpoint.</param>
/// <param name="blobsHash">The hash of the blobs' versioned hashes.</param>
/// <param name="cancellationToken">Ends the wait.</param>
/// <returns>The signature; null if no key signs.</returns>
public delegate Task<Signature?> PublicationSigner(
    LatePublication publication, Hash256 blobsHash, CancellationToken cancellationToken);
