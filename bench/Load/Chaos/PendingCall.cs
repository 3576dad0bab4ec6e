using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Transactions;

namespace Cloud.Load.Chaos;

/// <summary>A transaction in L1's mempool, as far as somebody needs it who sends it again.</summary>
internal sealed record PendingCall(Address To, Bytes Data, BlobSidecar? Blobs)
{
    private const byte BlobType = 3;

    /// <summary>Reads the network form of a transaction of type 2 or 3; null for a creation.</summary>
    internal static PendingCall? Read(Bytes raw)
    {
        List<Bytes> outer = ItemsOf(raw.Memory[1..].ToArray());
        bool hasBlobs = raw.Span[0] == BlobType;
        List<Bytes> fields = hasBlobs ? ItemsOf(outer[0]) : outer;
        if (ValueOf(fields[5]) is not { IsEmpty: false } to)
        {
            return null;
        }

        BlobSidecar? blobs = !hasBlobs ? null : new(
            ValuesOf(outer[2]),
            ValuesOf(outer[3]),
            [.. ValuesOf(outer[4]).Chunk(BlobSidecar.ProofsPerBlob).Select(Join)],
            [.. ValuesOf(fields[10]).Select(static hash => new Hash256(hash.Span))]);
        return new PendingCall(new Address(to.Span), ValueOf(fields[7]), blobs);

        static Bytes Join(Bytes[] proofs) => proofs.SelectMany(static proof => proof.ToArray()).ToArray();
    }

    /// <summary>The encoded items of the RLP list at the start of some bytes.</summary>
    internal static List<Bytes> ItemsOf(Bytes list)
    {
        List<Bytes> items = [];
        new RlpReader(list.Span).TryReadList(out RlpReader reader);
        while (!reader.IsAtEnd && reader.TryReadItem(out ReadOnlySpan<byte> item))
        {
            items.Add(item.ToArray());
        }

        return items;
    }

    internal static Bytes ValueOf(Bytes item) =>
        new RlpReader(item.Span).TryReadString(out ReadOnlySpan<byte> value) ? value.ToArray() : Bytes.Empty;

    /// <summary>Some of its blobs.</summary>
    internal BlobSidecar Slice(Range range) => Blobs is { } all
        ? new(all.Blobs[range], all.Commitments[range], all.CellProofs[range], all.VersionedHashes[range])
        : throw new InvalidOperationException("The transaction has no blobs.");

    private static ImmutableArray<Bytes> ValuesOf(Bytes list) => [.. ItemsOf(list).Select(ValueOf)];
}
