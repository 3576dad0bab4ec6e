using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Transactions;

/// <summary>Commitments and proofs of the blobs that this process has seen last. A blob is packed, sent, stored and read back here: each of them costs a twentieth of a second, and the proofs an eighth. Safe for several threads.</summary>
public static class KnownBlobs
{
    // With their proofs 6 KiB each.
    private const int MaxKnown = 512;

    // Each proof depends on the whole blob and on all tables, so a few tell a wrong commitment or a broken library. All would take a fifth of the proving's time, and L1's node verifies them anyway.
    private const int VerifiedCells = 4;

    private static readonly ConcurrentDictionary<Hash256, Known> All = [];
    private static readonly ConcurrentQueue<Hash256> Order = [];

    /// <summary>What L1 calls a blob.</summary>
    /// <param name="content">Any bytes.</param>
    /// <returns>The versioned hash; null where the bytes are no blob.</returns>
    public static Hash256? HashOf(ReadOnlySpan<byte> content) => content.Length == Kzg.BlobLength && Of(content).Commit(content) is { } commitment ? Kzg.VersionedHash(commitment) : null;

    /// <summary>Proves a blob's cells, and verifies some of the proofs. Whoever asks for the same blob meanwhile waits for the same proofs.</summary>
    /// <param name="blob">The blob.</param>
    /// <returns>What goes with it.</returns>
    /// <exception cref="ArgumentException">Bytes that are no blob.</exception>
    /// <exception cref="InvalidOperationException">A proof did not verify: the library or the machine is broken, and nothing may be sent.</exception>
    public static ProvenBlob Prove(Bytes blob) => Of(blob.Span).Prove(blob);

    /// <summary>A blob's commitment and hash, with zeros for its proofs.</summary>
    internal static ProvenBlob Commit(Bytes blob) => Of(blob.Span).Commit(blob.Span) is { } commitment
        ? new(commitment, new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength], Kzg.VersionedHash(commitment))
        : throw new ArgumentException("The bytes are not a blob.", nameof(blob));

    /// <summary>Whether bytes are the blob of a versioned hash. Only c-kzg can say that they are not.</summary>
    internal static bool Is(ReadOnlySpan<byte> content, in Hash256 versionedHash) =>
        HashOf(content) is { } hash && (hash == versionedHash || Of(content).HashByReference(content) == versionedHash);

    /// <summary>Proves a blob by c-kzg alone, once, and replaces what was known of it.</summary>
    internal static ProvenBlob ProveByReference(Bytes blob) => Of(blob.Span).ProveByReference(blob);

    private static Known Of(ReadOnlySpan<byte> content)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(content, digest);
        Hash256 name = new(digest);
        Known fresh = new();
        Known known = All.GetOrAdd(name, fresh);
        if (known == fresh)
        {
            Order.Enqueue(name);
            while (All.Count > MaxKnown && Order.TryDequeue(out Hash256 oldest))
            {
                All.TryRemove(oldest, out _);
            }
        }

        return known;
    }

    private sealed class Known
    {
        private readonly Lock _gate = new();
        private volatile byte[]? _commitment;
        private volatile ProvenBlob? _proven;
        private volatile ProvenBlob? _byReference;

        /// <summary>Null where the content is no blob.</summary>
        internal byte[]? Commit(ReadOnlySpan<byte> content)
        {
            if (_commitment is { } known)
            {
                return known;
            }

            byte[] commitment = new byte[Kzg.CommitmentLength];
            return Kzg.CommitToBlob(content, commitment) == KzgFault.None ? _commitment = commitment : null;
        }

        internal ProvenBlob Prove(Bytes blob)
        {
            if ((_byReference ?? _proven) is { } proven)
            {
                return proven;
            }

            lock (_gate)
            {
                return _proven ??= Compute(blob);
            }
        }

        internal Hash256 HashByReference(ReadOnlySpan<byte> blob) => Kzg.VersionedHash(CommitByReference(blob));

        internal ProvenBlob ProveByReference(Bytes blob)
        {
            if (_byReference is { } known)
            {
                return known;
            }

            byte[] commitment = CommitByReference(blob.Span);
            byte[] cells = new byte[Kzg.CellsPerExtendedBlob * Kzg.CellLength];
            byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
            if (Kzg.ProveCellsByReference(blob.Span, cells, proofs) != KzgFault.None
                || !IsSampleRight(commitment, cells, proofs))
            {
                throw new InvalidOperationException(
                    "The cell proofs of a blob do not verify; the KZG library or this machine's memory is broken.");
            }

            if (_proven is { } fast && !fast.CellProofs.Span.SequenceEqual(proofs))
            {
                FastPaths.TurnOff("A blob had other cell proofs than c-kzg computes.");
            }

            return _byReference = new ProvenBlob(commitment, proofs, Kzg.VersionedHash(commitment));
        }

        private byte[] CommitByReference(ReadOnlySpan<byte> blob)
        {
            byte[] commitment = new byte[Kzg.CommitmentLength];
            if (Kzg.CommitByReference(blob, commitment) != KzgFault.None)
            {
                throw new ArgumentException("The bytes are not a blob.", nameof(blob));
            }

            if (_commitment is { } fast && !fast.AsSpan().SequenceEqual(commitment))
            {
                FastPaths.TurnOff("A blob had another commitment than c-kzg computes.");
            }

            return _commitment = commitment;
        }

        private static bool IsSampleRight(byte[] commitment, ReadOnlySpan<byte> cells, byte[] proofs)
        {
            const int First = Kzg.CellsPerExtendedBlob - VerifiedCells;
            Span<byte> commitments = stackalloc byte[VerifiedCells * Kzg.CommitmentLength];
            Span<ulong> indices = stackalloc ulong[VerifiedCells];
            for (int i = 0; i < VerifiedCells; i++)
            {
                commitment.CopyTo(commitments[(i * Kzg.CommitmentLength)..]);
                indices[i] = (ulong)(First + i);
            }

            return Kzg.VerifyCells(commitments, indices, cells[(First * Kzg.CellLength)..], proofs.AsSpan(First * Kzg.ProofLength)) == KzgFault.None;
        }

        private ProvenBlob Compute(Bytes blob)
        {
            using IMemoryOwner<byte> room = MemoryPool<byte>.Shared.Rent(Kzg.CellsPerExtendedBlob * Kzg.CellLength);
            Span<byte> cells = room.Memory.Span[..(Kzg.CellsPerExtendedBlob * Kzg.CellLength)];
            byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
            byte[]? known = _commitment;
            byte[] commitment = known ?? new byte[Kzg.CommitmentLength];
            if ((known is null ? Kzg.CommitAndProveCells(blob.Span, commitment, cells, proofs) : Kzg.ProveCells(blob.Span, cells, proofs)) != KzgFault.None)
            {
                throw new ArgumentException($"{blob.Length} bytes are not a blob: it has {Kzg.BlobLength}, in field elements below the modulus.", nameof(blob));
            }

            if (IsSampleRight(commitment, cells, proofs))
            {
                return new ProvenBlob(_commitment = commitment, proofs, Kzg.VersionedHash(commitment));
            }

            FastPaths.TurnOff("c-kzg rejected the cell proofs of a blob.");
            return ProveByReference(blob);
        }
    }
}
