using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;

namespace Cloud.Protocol.Messages;

/// <summary>The blobs in which a checkpoint is locked. The contract accepts it late in no others.</summary>
/// <remarks>Only their hash is signed. The versioned hashes find the blobs in a blob store.</remarks>
public sealed record LockedBlobs
{
    /// <summary>The most blobs that a message names. A checkpoint has at most 96.</summary>
    public const int MaxBlobs = 128;

    private static readonly Hash256 TypeHash =
        Keccak256.Hash("LockedData(uint64 slot,bytes32 payloadHash,bytes32 blobsHash)"u8);

    /// <summary>Names blobs.</summary>
    /// <param name="versionedHashes">Their versioned hashes in order, 1 to <see cref="MaxBlobs"/>.</param>
    public LockedBlobs(ImmutableArray<Hash256> versionedHashes)
    {
        ArgumentOutOfRangeException.ThrowIfZero(versionedHashes.Length, nameof(versionedHashes));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(versionedHashes.Length, MaxBlobs, nameof(versionedHashes));
        VersionedHashes = versionedHashes;
        Hash = Keccak256.Hash(MemoryMarshal.AsBytes(versionedHashes.AsSpan()));
    }

    /// <summary>The blobs' versioned hashes, in order.</summary>
    public ImmutableArray<Hash256> VersionedHashes { get; }

    /// <summary>The contract's <c>blobsHash</c>: Keccak-256 of the versioned hashes.</summary>
    public Hash256 Hash { get; }

    /// <summary>The <c>LockedData</c> message: these blobs are a checkpoint's data, and the signer has them.</summary>
    /// <param name="context">The rollup.</param>
    /// <param name="slot">The checkpoint's slot.</param>
    /// <param name="checkpoint">The hash of its header.</param>
    /// <returns>What is signed.</returns>
    public TypedMessage MessageOf(SigningContext context, ulong slot, Hash256 checkpoint)
    {
        Span<byte> encoded = stackalloc byte[4 * Hash256.Length];
        encoded.Clear();
        TypeHash.CopyTo(encoded);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((2 * Hash256.Length) - 8)..], slot);
        checkpoint.CopyTo(encoded[(2 * Hash256.Length)..]);
        Hash.CopyTo(encoded[(3 * Hash256.Length)..]);
        return SigningDomains.MessageOf(context, MessageKind.LockedData, Keccak256.Hash(encoded));
    }

    /// <inheritdoc/>
    public bool Equals(LockedBlobs? other) => other is not null && Hash == other.Hash;

    /// <inheritdoc/>
    public override int GetHashCode() => Hash.GetHashCode();

    internal static LockedBlobs? Read(ref FieldReader fields)
    {
        ImmutableArray<Hash256> hashes = fields.Hashes("blobs", MaxBlobs);
        if (hashes.IsEmpty)
        {
            fields.Refuse(new DecodeRefusal.Inconsistent("a checkpoint has at least one blob"));
        }

        return fields.Failed ? null : new LockedBlobs(hashes);
    }

    internal void Write(RlpWriter writer) => writer.Write(VersionedHashes.AsSpan());
}
