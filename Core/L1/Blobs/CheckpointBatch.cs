using System.Buffers;
using System.Collections.Immutable;
using System.IO.Compression;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;

namespace Cloud.L1.Blobs;

/// <summary>Consecutive checkpoints in the blobs of one transaction.</summary>
/// <remarks>
/// The body is one Brotli stream of each checkpoint's <see cref="CheckpointData.Encode()"/>. The frame has the
/// attestations of the last one, which a proof needs.
/// </remarks>
public static class CheckpointBatch
{
    private const int Quality = 5;
    private const int WindowBits = 22;

    /// <summary>Packs checkpoints. The same ones give the same blobs, as long as the compressor is the same.</summary>
    /// <param name="checkpoints">The checkpoints in order.</param>
    /// <param name="attestations">The committee's attestations of the last one.</param>
    /// <returns>At most <see cref="BlobSidecar.MaxBlobs"/> blobs, or that these are not enough.</returns>
    public static BlobResult<ImmutableArray<Bytes>> Pack(
        IEnumerable<CheckpointData> checkpoints, BlobAttestations attestations)
    {
        ArgumentNullException.ThrowIfNull(checkpoints);
        ArrayBufferWriter<byte> body = new();
        foreach (CheckpointData checkpoint in checkpoints)
        {
            body.Write(checkpoint.Encode());
            if (body.WrittenCount > BlobFrame.MaxBodyLength)
            {
                return new BlobResult<ImmutableArray<Bytes>>.Refused(
                    new BlobRefusal.TooLarge(body.WrittenCount, BlobFrame.MaxBodyLength));
            }
        }

        byte[] compressed = new byte[BrotliEncoder.GetMaxCompressedLength(body.WrittenCount)];
        return BrotliEncoder.TryCompress(body.WrittenSpan, compressed, out int length, Quality, WindowBits)
            ? new BlobFrame(attestations, compressed[..length], body.WrittenCount, BodyCompression.BrotliBatch)
                .Encode(BlobSidecar.MaxBlobs)
            : throw new InvalidOperationException("Brotli needed more room than its own bound.");
    }

    /// <summary>Takes the checkpoints out of a frame. Total: any body gives consistent data or a refusal.</summary>
    /// <param name="frame">A frame of a batch, or of one checkpoint.</param>
    /// <returns>At least one checkpoint, each the child of the one before it; or why there is none.</returns>
    public static BlobResult<ImmutableArray<CheckpointData>> Decode(BlobFrame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        if (!OpenedBody.Open(frame).TryGet(out OpenedBody? body, out BlobRefusal? reason))
        {
            return Refuse(reason);
        }

        ImmutableArray<CheckpointData>.Builder checkpoints = ImmutableArray.CreateBuilder<CheckpointData>(body.Count);
        while (checkpoints.Count < body.Count)
        {
            if (!body.UnpackAt(checkpoints.Count).TryGet(out CheckpointData? data, out reason))
            {
                return Refuse(reason);
            }

            checkpoints.Add(data);
        }

        return new BlobResult<ImmutableArray<CheckpointData>>.Ok(checkpoints.MoveToImmutable());
    }

    private static BlobResult<ImmutableArray<CheckpointData>>.Refused Refuse(BlobRefusal reason) => new(reason);
}
