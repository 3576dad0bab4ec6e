using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Sending;

/// <summary>A transaction that posts locked checkpoints: one with its own lock, or several as a batch.</summary>
/// <remarks>It has no deadline, and its blobs are in the blob store.</remarks>
/// <param name="Calldata">The call.</param>
/// <param name="Blobs">The versioned hashes of the transaction's blobs.</param>
/// <param name="ParentBlobsHash">What the contract must have of the blobs of the checkpoint below.</param>
/// <param name="Last">The hash of the last checkpoint's header.</param>
/// <param name="BlobsHash">What the contract keeps of the last checkpoint's blobs.</param>
/// <param name="Checkpoints">How many checkpoints it posts, from 1.</param>
public sealed record LockedPosting(
    Bytes Calldata,
    ImmutableArray<Hash256> Blobs,
    Hash256 ParentBlobsHash,
    Hash256 Last,
    Hash256 BlobsHash,
    int Checkpoints);
