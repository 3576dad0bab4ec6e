using Cloud.Ethereum.Primitives;
using Cloud.L1.Work;

namespace Cloud.L1.Transactions;

/// <summary>Computes commitments and cell proofs of blobs.</summary>
public static class BlobSidecarBuilder
{
    // For the whole process: the checkpoints of its rollups are due at the same blocks of L1.
    private static readonly SemaphoreSlim Processors = new(BackgroundWork.Share);

    /// <summary>Commits to blobs and proves their cells, several blobs at a time.</summary>
    /// <param name="blobs">1 to 6 blobs.</param>
    /// <param name="parallelism">How many blobs at a time.</param>
    /// <returns>The sidecar.</returns>
    /// <exception cref="ArgumentException">No blobs, too many, or bytes that are no blob.</exception>
    /// <exception cref="InvalidOperationException">A proof did not verify: the library or the machine is broken, and nothing may be sent.</exception>
    public static BlobSidecar Build(IReadOnlyList<Bytes> blobs, int parallelism = 2)
    {
        RequireCount(blobs);
        ProvenBlob[] proven = new ProvenBlob[blobs.Count];
        Parallel.For(0, blobs.Count, new ParallelOptions { MaxDegreeOfParallelism = parallelism }, i => proven[i] = KnownBlobs.Prove(blobs[i]));
        return Assemble(blobs, proven);
    }

    /// <summary>As <see cref="Build"/>, in the background: an eighth to a half of a second for each blob, several at a time on a large machine.</summary>
    /// <param name="blobs">1 to 6 blobs.</param>
    /// <param name="cancellationToken">Gives up between two blobs.</param>
    /// <returns>The sidecar, or what <see cref="Build"/> throws.</returns>
    public static async Task<BlobSidecar> BuildAsync(IReadOnlyList<Bytes> blobs, CancellationToken cancellationToken = default)
    {
        RequireCount(blobs);
        ProvenBlob[] proven = new ProvenBlob[blobs.Count];
        ParallelOptions options =
            new() { MaxDegreeOfParallelism = BackgroundWork.Share, CancellationToken = cancellationToken };

        // From the end, since early proofs come from the front.
        await Parallel.ForAsync(1, blobs.Count + 1, options, async (back, token) =>
            proven[^back] = await ProveAsync(blobs[^back], token).ConfigureAwait(false)).ConfigureAwait(false);
        return Assemble(blobs, proven);
    }

    /// <summary>Commits to blobs, with zeros for their proofs. Only an L1 that checks nothing takes that.</summary>
    internal static BlobSidecar BuildUnproven(IReadOnlyList<Bytes> blobs)
    {
        RequireCount(blobs);
        return Assemble(blobs, [.. blobs.Select(KnownBlobs.Commit)]);
    }

    /// <summary>Proves the blobs of a refused sidecar by c-kzg alone.</summary>
    /// <returns>The same blobs with other proofs; null if the proofs were right, or the hashes were not.</returns>
    internal static async Task<BlobSidecar?> CorrectAsync(BlobSidecar refused, CancellationToken cancellationToken)
    {
        BlobSidecar right = await BackgroundWork.RunAsync(
            () => Assemble(refused.Blobs, [.. refused.Blobs.Select(KnownBlobs.ProveByReference)]),
            cancellationToken).ConfigureAwait(false);
        return right.VersionedHashes.SequenceEqual(refused.VersionedHashes)
            && !right.CellProofs.SequenceEqual(refused.CellProofs) ? right : null;
    }

    /// <summary>Proves one blob in the background. The proofs of a process use at most half of its CPUs.</summary>
    internal static async Task<ProvenBlob> ProveAsync(Bytes blob, CancellationToken cancellationToken)
    {
        await Processors.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await BackgroundWork.RunAsync(() => KnownBlobs.Prove(blob), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Processors.Release();
        }
    }

    private static void RequireCount(IReadOnlyList<Bytes> blobs)
    {
        ArgumentNullException.ThrowIfNull(blobs);
        if (blobs.Count is < 1 or > BlobSidecar.MaxBlobs)
        {
            throw new ArgumentException($"A transaction has 1 to {BlobSidecar.MaxBlobs} blobs, not {blobs.Count}.", nameof(blobs));
        }
    }

    private static BlobSidecar Assemble(IReadOnlyList<Bytes> blobs, ProvenBlob[] proven) =>
        new([.. blobs], [.. proven.Select(one => one.Commitment)], [.. proven.Select(one => one.CellProofs)], [.. proven.Select(one => one.VersionedHash)]);
}
