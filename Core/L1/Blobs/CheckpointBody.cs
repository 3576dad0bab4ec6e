using System.Buffers;
using System.IO.Compression;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Blobs;

/// <summary>The body of a checkpoint while its slot is built: compressed chunk by chunk, so that a blob is known as soon as it is full. Not safe for several threads.</summary>
/// <remarks>The same chunks give the same bytes, whoever adds them and when.</remarks>
public sealed class CheckpointBody : IDisposable
{
    private const int Quality = 5;
    private const int WindowBits = 22;
    private const int Piece = 1 << 14;

    private readonly ArrayBufferWriter<byte> _compressed = new(Piece);
    private BrotliEncoder _encoder = new(Quality, WindowBits);
    private int _length;

    /// <summary>Blobs that are full and stay as they are, whatever follows.</summary>
    public int FullBlobs => _compressed.WrittenCount / BlobFrame.BlobCapacity;

    /// <summary>Packs a whole checkpoint.</summary>
    /// <param name="data">The checkpoint.</param>
    /// <param name="attestations">The committee's signatures.</param>
    /// <returns>The frame.</returns>
    public static BlobFrame Pack(CheckpointData data, BlobAttestations attestations)
    {
        ArgumentNullException.ThrowIfNull(data);
        using CheckpointBody stream = new();
        foreach (ChunkData chunk in data.Chunks)
        {
            stream.Add(chunk);
        }

        return stream.Complete(data.Header, attestations);
    }

    /// <summary>Adds the next chunk.</summary>
    /// <param name="chunk">The chunk.</param>
    public void Add(ChunkData chunk)
    {
        Write(CheckpointData.Encode(chunk));
        OperationStatus status;
        do
        {
            status = _encoder.Flush(_compressed.GetSpan(Piece), out int written);
            _compressed.Advance(written);
        }
        while (status == OperationStatus.DestinationTooSmall);
    }

    /// <summary>One of the full blobs. The first blob of a checkpoint is never one: it has the attestations, and what the others leave.</summary>
    /// <param name="index">From 0, below <see cref="FullBlobs"/>.</param>
    /// <returns>The blob as it will be posted.</returns>
    public Bytes FullBlob(int index) => BlobFrame.FullBlob(_compressed.WrittenSpan.Slice(index * BlobFrame.BlobCapacity, BlobFrame.BlobCapacity));

    /// <summary>Ends the body. Nothing can be added then.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="attestations">The committee's signatures.</param>
    /// <returns>The frame.</returns>
    public BlobFrame Complete(CheckpointHeader header, BlobAttestations attestations)
    {
        ArgumentNullException.ThrowIfNull(header);
        Write(header.Encode(), isLast: true);
        return new BlobFrame(attestations, _compressed.WrittenSpan.ToArray(), _length, BodyCompression.BrotliByChunk);
    }

    /// <inheritdoc/>
    public void Dispose() => _encoder.Dispose();

    private void Write(ReadOnlySpan<byte> data, bool isLast = false)
    {
        _length += data.Length;
        OperationStatus status;
        do
        {
            status = _encoder.Compress(data, _compressed.GetSpan(Piece), out int consumed, out int written, isLast);
            data = data[consumed..];
            _compressed.Advance(written);
        }
        while (status == OperationStatus.DestinationTooSmall || !data.IsEmpty);
    }
}
