using System.Collections.Immutable;
using Cloud.L1.Transactions;

namespace Cloud.Settlement.Publishing;

/// <summary>Which blobs of a checkpoint go into which transaction. Part 0 is the checkpoint's own, and is full.</summary>
/// <param name="SmallPart">Blobs of the parts 1, 3, 5 and so on; the others are full.</param>
public readonly record struct PartLayout(int SmallPart)
{
    /// <summary>All are full, as in publications of format 2.</summary>
    public static PartLayout Full { get; } = new(BlobSidecar.MaxBlobs);

    /// <summary>Six and three blobs in turns. L1's blocks hold 9, 15 or 21 (EIP-7691, EIP-7892): full transactions alone would get 6 into the first.</summary>
    public static PartLayout Dense { get; } = new(BlobSidecar.MaxBlobs / 2);

    /// <summary>How many transactions come before the checkpoint's own.</summary>
    /// <param name="blobs">The checkpoint's blobs, from 1.</param>
    /// <returns>From 0.</returns>
    public int Parts(int blobs)
    {
        int parts = 0;
        while (StartOf(parts + 1) < blobs)
        {
            parts++;
        }

        return parts;
    }

    /// <summary>What a transaction carries.</summary>
    /// <typeparam name="T">Blobs, or their hashes.</typeparam>
    /// <param name="all">Those of the checkpoint.</param>
    /// <param name="part">From 0 to <see cref="Parts"/>.</param>
    /// <returns>Those of the part.</returns>
    public ImmutableArray<T> Of<T>(ImmutableArray<T> all, int part) => all[StartOf(part)..Math.Min(StartOf(part + 1), all.Length)];

    private int StartOf(int part) => ((part + 1) / 2 * BlobSidecar.MaxBlobs) + (part / 2 * SmallPart);
}
