using System.Collections.Immutable;
using System.IO.Compression;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Blobs;

/// <summary>All that a follower needs of a checkpoint: its header and its chunks with their transactions.</summary>
/// <remarks>
/// The body in RLP: [version, header, [[producer, isLast, block header, [transaction, ...]], ...]]. What the header or the transactions determine is left out: slot, index and inHash
/// of a chunk, and the transactions' hashes.
/// </remarks>
/// <param name="Header">The checkpoint.</param>
/// <param name="Chunks">Its chunks in order.</param>
public sealed record CheckpointData(CheckpointHeader Header, ImmutableArray<ChunkData> Chunks)
{
    internal const ulong Version = 1;
    private const int WindowBits = 22;

    /// <summary>Most chunks that are read from a checkpoint. Far above what a committee attests to: a reader must go on where a committee was careless.</summary>
    public const int MaxChunks = 2457;

    /// <summary>Checks that the chunks are those that the header names.</summary>
    /// <returns>The first rule that is broken; null where all hold.</returns>
    public BlobRefusal? Check()
    {
        Hash256[] hashes = new Hash256[Chunks.Length];
        for (int i = 0; i < Chunks.Length; i++)
        {
            ChunkHeader chunk = Chunks[i].Header;
            hashes[i] = chunk.Hash;
            if (chunk.Slot != Header.Slot || chunk.Index != i || chunk.InHash != Header.InHash)
            {
                return new BlobRefusal.Inconsistent("the chunks are of the header's slot, in order, with its inHash");
            }

            if (chunk.Transactions.Length != Chunks[i].Transactions.Length)
            {
                return new BlobRefusal.Inconsistent("each transaction in a chunk's header is there");
            }
        }

        return CheckBlocks(Header, [.. Chunks.Select(static chunk => chunk.Header.Block)])
            ?? CheckHashes(Header, hashes);
    }

    /// <summary>Puts the data, compressed, and the attestations into a frame.</summary>
    /// <param name="attestations">The committee's signatures.</param>
    /// <param name="quality">Brotli's quality, 0 (fast) to 11 (small).</param>
    /// <returns>The frame. Not compressed where that would make it longer.</returns>
    public BlobFrame ToFrame(BlobAttestations attestations, int quality = 5)
    {
        byte[] body = Encode();
        byte[] compressed = new byte[body.Length];
        return BrotliEncoder.TryCompress(body, compressed, out int length, quality, WindowBits) && length < body.Length
            ? new BlobFrame(attestations, compressed.AsMemory(0, length).ToArray(), body.Length, BodyCompression.Brotli)
            : new BlobFrame(attestations, body, body.Length, BodyCompression.None);
    }

    /// <summary>Takes the data out of a frame. Total: any body gives data or a refusal; data that is given is consistent.</summary>
    /// <param name="frame">The frame.</param>
    /// <returns>The data, or why there is none.</returns>
    public static BlobResult<CheckpointData> FromFrame(BlobFrame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        if (frame.Compression == BodyCompression.BrotliBatch)
        {
            return new BlobResult<CheckpointData>.Refused(new BlobRefusal.BadFrame("of a batch, not of one checkpoint"));
        }

        return OpenedBody.Open(frame).TryGet(out OpenedBody? body, out BlobRefusal? reason)
            ? body.UnpackAt(0)
            : new BlobResult<CheckpointData>.Refused(reason);
    }

    /// <summary>The body before it is compressed.</summary>
    /// <returns>RLP.</returns>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int body = writer.BeginList();
        writer.Write(Version);
        writer.WriteRaw(Header.Encode());
        int chunks = writer.BeginList();
        foreach (ChunkData chunk in Chunks)
        {
            Write(writer, chunk);
        }

        writer.EndList(chunks);
        writer.EndList(body);
        return writer.ToArray();
    }

    /// <summary>Reads a body. Total: any bytes give consistent data or a refusal.</summary>
    /// <param name="body">RLP.</param>
    /// <returns>The data, or why there is none.</returns>
    public static BlobResult<CheckpointData> Decode(ReadOnlySpan<byte> body) =>
        CheckpointOutline.Read(body, out CheckpointOutline outline) is { } refusal
            ? new BlobResult<CheckpointData>.Refused(refusal)
            : outline.Unpack(boundsByGas: false);

    /// <inheritdoc/>
    public bool Equals(CheckpointData? other) => other is not null && Header == other.Header && Chunks.AsSpan().SequenceEqual(other.Chunks.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => Header.GetHashCode();

    /// <summary>The hash of a chunk's block, as its child or the header names it. Decoding has checked both.</summary>
    internal Hash256 BlockHashAt(int index) =>
        index + 1 < Chunks.Length ? Chunks[index + 1].Header.Block.ParentHash : Header.BlockHash;

    /// <summary>A chunk as it stands in a body.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <returns>RLP.</returns>
    internal static byte[] Encode(ChunkData chunk)
    {
        using RlpWriter writer = RlpWriter.Rent();
        Write(writer, chunk);
        return writer.ToArray();
    }

    /// <summary>The rules of <see cref="Check"/> that need no transaction.</summary>
    internal static BlobRefusal.Inconsistent? CheckBlocks(CheckpointHeader header, ReadOnlySpan<BlockHeader> blocks)
    {
        if (blocks.Length != header.Chunks)
        {
            return new("as many chunks as the header says");
        }

        for (int i = 0; i < blocks.Length; i++)
        {
            if (blocks[i].Number != header.FirstBlock + (ulong)i)
            {
                return new("the blocks' numbers follow each other from firstBlock");
            }

            if (i > 0 && blocks[i].ParentHash != blocks[i - 1].ComputeHash())
            {
                return new("each block names the one before it as its parent");
            }
        }

        return blocks[^1].ComputeHash() != header.BlockHash ? new("blockHash is the last block's hash")
            : blocks[^1].StateRoot != header.StateRoot ? new("stateRoot is the last block's")
            : null;
    }

    internal static BlobRefusal.Inconsistent? CheckHashes(CheckpointHeader header, ReadOnlySpan<Hash256> chunks) =>
        header.CommitsTo(chunks) ? null : new("chunksHash is the hash of the chunks");

    private static void Write(RlpWriter writer, ChunkData chunk)
    {
        int fields = writer.BeginList();
        writer.Write(chunk.Header.Producer);
        writer.Write(chunk.Header.IsLast);
        chunk.Header.Block.Write(writer);
        int transactions = writer.BeginList();
        foreach (Bytes transaction in chunk.Transactions)
        {
            writer.Write(transaction);
        }

        writer.EndList(transactions);
        writer.EndList(fields);
    }
}
