using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Transactions;

/// <summary>Commitments and proofs of the blobs that this process has seen last. A blob is packed, sent, stored and read back here: each of them costs a twentieth of a second, and the proofs a quarter. Safe for several threads.</summary>
public static class KnownBlobs
{
    // With their proofs 6 KiB each.
    private const int MaxKnown = 512;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(0.5);

    private static readonly ConcurrentDictionary<Hash256, Known> All = [];
    private static readonly ConcurrentQueue<Hash256> Order = [];

    /// <summary>What L1 calls a blob.</summary>
    /// <param name="content">Any bytes.</param>
    /// <returns>The versioned hash; null where the bytes are no blob.</returns>
    public static Hash256? HashOf(ReadOnlySpan<byte> content)
    {
        if (content.Length != Kzg.BlobLength)
        {
            return null;
        }

        Hash256 name = NameOf(content);
        if (All.TryGetValue(name, out Known? known))
        {
            return known.VersionedHash;
        }

        byte[] commitment = new byte[Kzg.CommitmentLength];
        return Kzg.CommitToBlob(content, commitment) == KzgFault.None ? Keep(name, commitment).VersionedHash : null;
    }

    /// <summary>Proves a blob's cells, and verifies the proofs. Whoever asks for the same blob meanwhile waits for the same proofs, unless they take long.</summary>
    /// <param name="blob">The blob.</param>
    /// <returns>What goes with it.</returns>
    /// <exception cref="ArgumentException">Bytes that are no blob.</exception>
    /// <exception cref="InvalidOperationException">A proof did not verify: the library or the machine is broken, and nothing may be sent.</exception>
    public static ProvenBlob Prove(Bytes blob)
    {
        if (HashOf(blob.Span) is null)
        {
            throw new ArgumentException($"{blob.Length} bytes are no blob: it has {Kzg.BlobLength}, in field elements below the modulus.", nameof(blob));
        }

        Hash256 name = NameOf(blob.Span);
        Known known = All.TryGetValue(name, out Known? found) ? found : new Known(CommitmentOf(blob));
        return known.Prove(blob);
    }

    private static Hash256 NameOf(ReadOnlySpan<byte> content)
    {
        Span<byte> name = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(content, name);
        return new Hash256(name);
    }

    private static byte[] CommitmentOf(Bytes blob)
    {
        byte[] commitment = new byte[Kzg.CommitmentLength];
        _ = Kzg.CommitToBlob(blob.Span, commitment);
        return commitment;
    }

    private static Known Keep(in Hash256 name, byte[] commitment)
    {
        Known known = new(commitment);
        if (All.TryAdd(name, known))
        {
            Order.Enqueue(name);
            while (All.Count > MaxKnown && Order.TryDequeue(out Hash256 oldest))
            {
                All.TryRemove(oldest, out _);
            }
        }

        return known;
    }

    private sealed class Known(byte[] commitment)
    {
        private readonly Lock _gate = new();
        private volatile ProvenBlob? _proven;

        internal Hash256 VersionedHash { get; } = Kzg.VersionedHash(commitment);

        internal ProvenBlob Prove(Bytes blob)
        {
            if (_proven is { } proven)
            {
                return proven;
            }

            // Who has begun may be on a busy processor, where others go first: then both compute it.
            bool isAlone = _gate.TryEnter(Patience);
            try
            {
                return _proven ??= Compute(blob);
            }
            finally
            {
                if (isAlone)
                {
                    _gate.Exit();
                }
            }
        }

        private ProvenBlob Compute(Bytes blob)
        {
            using IMemoryOwner<byte> room = MemoryPool<byte>.Shared.Rent(Kzg.CellsPerExtendedBlob * Kzg.CellLength);
            Span<byte> cells = room.Memory.Span[..(Kzg.CellsPerExtendedBlob * Kzg.CellLength)];
            byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
            byte[] commitments = new byte[Kzg.CellsPerExtendedBlob * Kzg.CommitmentLength];
            ulong[] indices = new ulong[Kzg.CellsPerExtendedBlob];
            for (int i = 0; i < indices.Length; i++)
            {
                commitment.CopyTo(commitments, i * Kzg.CommitmentLength);
                indices[i] = (ulong)i;
            }

            return Kzg.ProveCells(blob.Span, cells, proofs) == KzgFault.None && Kzg.VerifyCells(commitments, indices, cells, proofs) == KzgFault.None
                ? new ProvenBlob(commitment, proofs, VersionedHash)
                : throw new InvalidOperationException("The cell proofs of a blob do not verify; the native KZG library or this machine's memory is broken.");
        }
    }
}
