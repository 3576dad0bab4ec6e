using System.Collections.Immutable;
using System.IO.Compression;
using Cloud.L1.Blobs;

namespace Cloud.Parsers.Tests;

/// <summary>The input is a body's format and the body itself, since compression would hide it.</summary>
internal sealed class BlobBodyTarget : Target
{
    private readonly BlobFrame[] _frames = [.. BlobFrameTarget.Vectors().Select(blob => BlobFrameTarget.Decode(blob)!)];

    internal override IEnumerable<byte[]> Seeds()
    {
        foreach (BlobFrame frame in _frames)
        {
            byte[] body = new byte[frame.BodyLength];
            bool isCompressed = BrotliDecoder.TryDecompress(frame.Body.Span, body, out _);
            yield return [(byte)frame.Compression, .. isCompressed ? body : frame.Body.Span];
        }
    }

    internal override bool Accepts(byte[] input)
    {
        if (input is not [var format, .. var body] || !Enum.IsDefined((BodyCompression)format))
        {
            return false;
        }

        byte[] compressed = new byte[BrotliEncoder.GetMaxCompressedLength(body.Length)];
        Assert.True(BrotliEncoder.TryCompress(body, compressed, out int length, quality: 0, window: 16));
        BlobFrame frame = _frames[0] with
        {
            Compression = (BodyCompression)format,
            Body = format == (byte)BodyCompression.None ? body : compressed[..length],
            BodyLength = body.Length,
        };
        if (!CheckpointBatch.Decode(frame).TryGet(out ImmutableArray<CheckpointData> checkpoints, out _))
        {
            return false;
        }

        Assert.All(checkpoints, data => Assert.True(CheckpointData.Decode(data.Encode()).TryGet(out _, out _)));
        return true;
    }
}
