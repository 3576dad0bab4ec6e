using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Transactions;

namespace Cloud.L1.Blobs;

/// <summary>A checkpoint's blobs as they are stored and handed on: an RLP list of 1 to <see cref="BlobFrame.MaxBlobs"/>.</summary>
internal static class BlobList
{
    /// <summary>Writes the list.</summary>
    internal static void Write(RlpWriter writer, ImmutableArray<Bytes> blobs)
    {
        int list = writer.BeginList();
        foreach (Bytes blob in blobs)
        {
            writer.Write(blob);
        }

        writer.EndList(list);
    }

    /// <summary>Reads the list; null for anything else, and where one is empty or longer than a blob.</summary>
    internal static ImmutableArray<Bytes>? Read(ref RlpReader fields)
    {
        if (!fields.TryReadList(out RlpReader list) || !list.TryCountItems(out int count) || count is < 1 or > BlobFrame.MaxBlobs)
        {
            return null;
        }

        ImmutableArray<Bytes>.Builder blobs = ImmutableArray.CreateBuilder<Bytes>(count);
        while (blobs.Count < count)
        {
            if (!list.TryReadBytes(BlobSidecar.BlobLength, out Bytes blob) || blob.IsEmpty)
            {
                return null;
            }

            blobs.Add(blob);
        }

        return blobs.MoveToImmutable();
    }
}
