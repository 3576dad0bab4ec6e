using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Locks;

/// <summary>Consecutive locked checkpoints in shared blobs, as a quorum vouches for them to L1.</summary>
public sealed class LockedBatch
{
    /// <summary>The most checkpoints of a batch. Each costs about 4,000 gas.</summary>
    public const int MaxCheckpoints = 256;

    /// <summary>Bytes of a checkpoint in <see cref="Earlier"/>.</summary>
    public const int EntryLength = (2 * CountLength) + Hash256.Length;

    private const int CountLength = 5;

    private static readonly Hash256 TypeHash =
        Keccak256.Hash("LockedBatch(uint64 slot,bytes32 payloadHash,bytes32 blobsHash,bytes earlier)"u8);

    /// <summary>Describes a batch.</summary>
    /// <param name="checkpoints">2 to <see cref="MaxCheckpoints"/>, each the child of the one before it.</param>
    /// <param name="blobs">The blobs that have their data.</param>
    public LockedBatch(ImmutableArray<Entry> checkpoints, LockedBlobs blobs)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(checkpoints.Length, 2, nameof(checkpoints));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(checkpoints.Length, MaxCheckpoints, nameof(checkpoints));
        (Checkpoints, Blobs) = (checkpoints, blobs);
        byte[] list = new byte[Hash256.Length + ((checkpoints.Length - 1) * EntryLength)];
        checkpoints[0].Header.Parent.CopyTo(list);
        for (int i = 0; i < checkpoints.Length - 1; i++)
        {
            (CheckpointHeader header, ulong deposits) = checkpoints[i];
            if (checkpoints[i + 1].Header.Parent != header.Hash)
            {
                throw new ArgumentException($"Slot {header.Slot} is not followed by its child.", nameof(checkpoints));
            }

            WriteEntry(list.AsSpan(Hash256.Length + (i * EntryLength)), header.Slot, deposits, header.Hash);
        }

        Earlier = list;
    }

    /// <summary>The checkpoints in order.</summary>
    public ImmutableArray<Entry> Checkpoints { get; }

    /// <summary>The shared blobs.</summary>
    public LockedBlobs Blobs { get; }

    /// <summary>The last checkpoint. The committee of its epoch signs the batch.</summary>
    public Entry Last => Checkpoints[^1];

    /// <summary>The list that the contract takes: the first one's parent, then all checkpoints but the last.</summary>
    public Bytes Earlier { get; }

    /// <summary>Writes a checkpoint as <see cref="Earlier"/> has it.</summary>
    /// <param name="target">At least <see cref="EntryLength"/> bytes.</param>
    /// <param name="slot">Its slot, below 2^40.</param>
    /// <param name="depositCount">Messages from L1 consumed with it and all before it, below 2^40.</param>
    /// <param name="checkpoint">The hash of its header.</param>
    public static void WriteEntry(Span<byte> target, ulong slot, ulong depositCount, in Hash256 checkpoint)
    {
        // The zeros behind each count are overwritten by what follows it.
        const int Unused = 8 * (sizeof(ulong) - CountLength);
        BinaryPrimitives.WriteUInt64BigEndian(target, slot << Unused);
        BinaryPrimitives.WriteUInt64BigEndian(target[CountLength..], depositCount << Unused);
        checkpoint.CopyTo(target[(2 * CountLength)..]);
    }

    /// <summary>The <c>LockedBatch</c> message: these checkpoints are locked, and these blobs are their data.</summary>
    /// <param name="context">The rollup.</param>
    /// <returns>What is signed. It shares the domain of <c>LockedData</c>, and has a type of its own.</returns>
    public TypedMessage MessageOf(SigningContext context)
    {
        Span<byte> encoded = stackalloc byte[5 * Hash256.Length];
        encoded.Clear();
        TypeHash.CopyTo(encoded);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((2 * Hash256.Length) - sizeof(ulong))..], Last.Header.Slot);
        Last.Header.Hash.CopyTo(encoded[(2 * Hash256.Length)..]);
        Blobs.Hash.CopyTo(encoded[(3 * Hash256.Length)..]);
        Keccak256.Hash(Earlier.Span).CopyTo(encoded[(4 * Hash256.Length)..]);
        return SigningDomains.MessageOf(context, MessageKind.LockedData, Keccak256.Hash(encoded));
    }

    /// <summary>A checkpoint of a batch.</summary>
    /// <param name="Header">Its header.</param>
    /// <param name="DepositCount">Messages from L1 consumed with it and all before it.</param>
    public readonly record struct Entry(CheckpointHeader Header, ulong DepositCount);
}
