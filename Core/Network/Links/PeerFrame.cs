using System.Collections.Immutable;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Links;

/// <summary>One frame of a link, in RLP: <c>[kind, [numbers], [items]]</c>. Every version keeps this shape.</summary>
internal sealed record PeerFrame(FrameKind Kind, ImmutableArray<ulong> Numbers, ImmutableArray<byte[]> Items)
{
    /// <summary>The longest proposal, and room for what goes with it.</summary>
    internal const int MaxBytes = MessageLimits.MaxProposalLength + (512 * 1024);

    internal const int MaxHandshakeBytes = 512;

    internal const int MaxItems = 1024;

    /// <summary>A frame of many items ends with the one that reaches this size.</summary>
    internal const int TargetBytes = 256 * 1024;

    private const int MaxNumbers = 8;

    /// <summary>Null if the bytes are no frame.</summary>
    internal static PeerFrame? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader outer = new(encoded);
        if (!outer.TryReadList(out RlpReader fields) || !outer.TryEnd()
            || !fields.TryReadUInt64(out ulong kind) || kind is < (ulong)FrameKind.Hello or > (ulong)FrameKind.Answer
            || !fields.TryReadList(out RlpReader numbers) || !fields.TryReadList(out RlpReader items)
            || !fields.TryEnd())
        {
            return null;
        }

        List<ulong> values = [];
        while (values.Count < MaxNumbers && !numbers.IsAtEnd && numbers.TryReadUInt64(out ulong value))
        {
            values.Add(value);
        }

        List<byte[]> strings = [];
        while (strings.Count < MaxItems && !items.IsAtEnd && items.TryReadString(out ReadOnlySpan<byte> item))
        {
            strings.Add(item.ToArray());
        }

        return numbers.TryEnd() && items.TryEnd() ? new((FrameKind)kind, [.. values], [.. strings]) : null;
    }

    /// <summary>Groups items for as many frames as they need.</summary>
    internal static IEnumerable<ImmutableArray<byte[]>> Split(IEnumerable<byte[]> items)
    {
        List<byte[]> part = [];
        long bytes = 0;
        foreach (byte[] item in items)
        {
            part.Add(item);
            bytes += item.Length;
            if (part.Count == MaxItems || bytes >= TargetBytes)
            {
                yield return [.. part];
                part.Clear();
                bytes = 0;
            }
        }

        if (part.Count > 0)
        {
            yield return [.. part];
        }
    }

    internal byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int frame = writer.BeginList();
        writer.Write((ulong)Kind);
        int list = writer.BeginList();
        foreach (ulong number in Numbers)
        {
            writer.Write(number);
        }

        writer.EndList(list);
        list = writer.BeginList();
        foreach (byte[] item in Items)
        {
            writer.Write(item.AsSpan());
        }

        writer.EndList(list);
        writer.EndList(frame);
        return writer.ToArray();
    }
}
