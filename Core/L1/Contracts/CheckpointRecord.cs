using Cloud.Ethereum.Crypto;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;

namespace Cloud.L1.Contracts;

/// <summary>A checkpoint as the contract's ring commits to it.</summary>
/// <param name="PayloadHash">Hash of the checkpoint's header.</param>
/// <param name="BlobsHash">Keccak-256 of the blobs' versioned hashes; zero for genesis.</param>
/// <param name="Slot">The slot.</param>
/// <param name="DepositCount">Messages of the inbox consumed up to here.</param>
public sealed record CheckpointRecord(Hash256 PayloadHash, Hash256 BlobsHash, ulong Slot, ulong DepositCount)
{
    private const int MarkLength = 12;

    /// <summary>Whether it was posted in a batch, and is not its last checkpoint. The ring does not have it.</summary>
    /// <remarks>Its <see cref="BlobsHash"/> is then <see cref="MarkOf"/> the batch's.</remarks>
    public bool IsInsideBatch => !BlobsHash.IsZero && MarkOf(BlobsHash) == BlobsHash;

    /// <summary>What the contract's event has for the blobs of a checkpoint inside a batch.</summary>
    /// <param name="blobsHash">The hash of the batch's blobs.</param>
    /// <returns>Its last 20 bytes, behind zeros.</returns>
    public static Hash256 MarkOf(Hash256 blobsHash)
    {
        Span<byte> mark = stackalloc byte[Hash256.Length];
        blobsHash.CopyTo(mark);
        mark[..MarkLength].Clear();
        return new Hash256(mark);
    }

    /// <summary>Checkpoint 0.</summary>
    /// <param name="genesisHash">The deployment's <see cref="RollupParameters.GenesisHash"/>.</param>
    /// <returns>The record.</returns>
    public static CheckpointRecord Genesis(Hash256 genesisHash) => new(genesisHash, default, 0, 0);

    /// <summary>Commits to a checkpoint's blobs.</summary>
    /// <param name="versionedHashes">The blobs' versioned hashes in order.</param>
    /// <returns>Keccak-256 of their concatenation.</returns>
    public static Hash256 HashOfBlobs(ReadOnlySpan<Hash256> versionedHashes) =>
        Keccak256.Hash(System.Runtime.InteropServices.MemoryMarshal.AsBytes(versionedHashes));

    /// <summary>The word in the ring.</summary>
    /// <returns>Keccak-256 of the ABI encoding.</returns>
    public Hash256 Hash() => Keccak256.Hash(Encode().Encode());

    internal Solidity.Checkpoint ToAbi() => new(PayloadHash, BlobsHash, Slot, DepositCount);

    internal AbiTuple Encode() => new AbiTuple().Add(PayloadHash).Add(BlobsHash).Add(Slot).Add(DepositCount);
}
