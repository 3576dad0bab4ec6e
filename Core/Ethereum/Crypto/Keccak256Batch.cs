using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cloud.Ethereum.Crypto;

/// <summary>Keccak-256 of several messages at once: several times as fast as one after the other where the machine has AVX-512, and the same elsewhere.</summary>
public static class Keccak256Batch
{
    /// <summary>Most messages in a batch.</summary>
    public const int MaxCount = KeccakF1600Eight.Count;

    private const int LanesPerBlock = Keccak256.Rate / sizeof(ulong);

    /// <summary>How many blocks of <see cref="Keccak256.Rate"/> bytes a message takes with its padding.</summary>
    /// <param name="length">Length of the message in bytes.</param>
    /// <returns>At least 1.</returns>
    public static int BlocksOf(int length) => (length / Keccak256.Rate) + 1;

    /// <summary>Hashes messages that take equally many blocks. Their memory is used for the padding.</summary>
    /// <param name="messages">The messages, each at the start of a row; a row has room for whole blocks.</param>
    /// <param name="stride">Length of a row in bytes.</param>
    /// <param name="lengths">Length of each message, at most eight; all of the same <see cref="BlocksOf"/>.</param>
    /// <param name="digests">Filled, one for each message.</param>
    /// <exception cref="ArgumentException">The rows are too short, or there are too many messages, or they take unequally many blocks.</exception>
    public static void Hash(Span<byte> messages, int stride, ReadOnlySpan<int> lengths, Span<Hash256> digests)
    {
        int count = lengths.Length;
        if (count == 0)
        {
            return;
        }

        int blocks = BlocksOf(lengths[0]);
        if (count > MaxCount || digests.Length < count || stride < blocks * Keccak256.Rate || messages.Length < count * stride)
        {
            throw new ArgumentException($"{count} messages of {blocks} blocks in rows of {stride} bytes do not fit.", nameof(messages));
        }

        foreach (int length in lengths)
        {
            if (BlocksOf(length) != blocks)
            {
                throw new ArgumentException("The messages take unequally many blocks.", nameof(lengths));
            }
        }

        if (!KeccakF1600Eight.IsSupported || count == 1)
        {
            for (int i = 0; i < count; i++)
            {
                digests[i] = Keccak256.Hash(messages.Slice(i * stride, lengths[i]));
            }

            return;
        }

        for (int i = 0; i < count; i++)
        {
            Span<byte> row = messages.Slice(i * stride, blocks * Keccak256.Rate);
            row[lengths[i]..].Clear();
            row[lengths[i]] ^= 0x01;
            row[^1] ^= 0x80;
        }

        HashPadded(messages, stride, blocks, digests[..count]);
    }

    private static void HashPadded(ReadOnlySpan<byte> messages, int stride, int blocks, Span<Hash256> digests)
    {
        States states = default;
        ref ulong lanes = ref Unsafe.As<States, ulong>(ref states);
        for (int block = 0; block < blocks; block++)
        {
            for (int i = 0; i < digests.Length; i++)
            {
                ref byte source = ref MemoryMarshal.GetReference(messages.Slice((i * stride) + (block * Keccak256.Rate), Keccak256.Rate));
                for (int lane = 0; lane < LanesPerBlock; lane++)
                {
                    Unsafe.Add(ref lanes, (lane * MaxCount) + i) ^= Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref source, lane * sizeof(ulong)));
                }
            }

            KeccakF1600Eight.Permute(ref lanes);
        }

        Span<byte> digest = stackalloc byte[Keccak256.DigestLength];
        for (int i = 0; i < digests.Length; i++)
        {
            for (int lane = 0; lane < Keccak256.DigestLength / sizeof(ulong); lane++)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(digest[(lane * sizeof(ulong))..], Unsafe.Add(ref lanes, (lane * MaxCount) + i));
            }

            digests[i] = new Hash256(digest);
        }
    }

    [InlineArray(KeccakF1600.Lanes * MaxCount)]
    private struct States
    {
        private ulong _lane;
    }
}
