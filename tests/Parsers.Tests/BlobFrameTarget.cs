using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Blobs;

namespace Cloud.Parsers.Tests;

/// <summary>The input is the beginning of a blob whose rest is zero.</summary>
internal sealed class BlobFrameTarget : Target
{
    internal static IEnumerable<byte[]> Vectors() =>
        JsonNode.Parse(File.ReadAllText(Checkout.PathOf("tests/vectors/derivation/checkpoints.json")))!["accepted"]!
            .AsArray().Select(posting => Hex.Decode((string)posting!["blob"]!));

    internal static BlobFrame? Decode(byte[] start) =>
        BlobFrame.Decode([Padded(start)]).TryGet(out BlobFrame? frame, out _) ? frame : null;

    internal override IEnumerable<byte[]> Seeds() => Vectors();

    internal override bool Accepts(byte[] input)
    {
        if (Decode(input) is not { } frame)
        {
            return false;
        }

        Assert.True(frame.Encode().TryGet(out ImmutableArray<Bytes> again, out _));
        Assert.True(Assert.Single(again).Span.SequenceEqual(Padded(input)));
        CheckpointBatch.Decode(frame);
        return true;
    }

    private static byte[] Padded(byte[] start)
    {
        Array.Resize(ref start, Kzg.BlobLength);
        return start;
    }
}
