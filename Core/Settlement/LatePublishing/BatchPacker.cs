using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Transactions;
using Cloud.L1.Work;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Packs checkpoints that are locked in this process's view into a batch. Thread-safe.</summary>
/// <remarks>The poster and all validators of a process share one packing and one commitment to each blob.</remarks>
/// <param name="backlog">The locks, and the store for the batch's blobs.</param>
/// <param name="checkpoints">Gives each checkpoint's own blobs, checked against its lock.</param>
/// <param name="l1">L1 as it was seen last; null before the first poll.</param>
public sealed class BatchPacker(IBacklog backlog, ILockedCheckpoints checkpoints, Func<WatcherView?> l1)
{
    private readonly Lock _gate = new();
    private (Hash256 First, Hash256 Last, Task<BatchPacking> Packing)? _newest;

    /// <summary>Packs a batch that somebody asks a member to sign.</summary>
    /// <param name="first">The hash of its first checkpoint's header.</param>
    /// <param name="last">The hash of its last one's.</param>
    /// <param name="blobsHash">The hash of the blobs that the poster has packed.</param>
    /// <returns>The batch as this process packs it, if it has those blobs.</returns>
    public async Task<BatchPacking> VerifyAsync(Hash256 first, Hash256 last, Hash256 blobsHash)
    {
        BatchPacking packing = await PackAsync(first, last).ConfigureAwait(false);
        return packing is BatchPacking.Packed packed && packed.Batch.Blobs.Hash != blobsHash
            ? new BatchPacking.Refused(LockedBatchFault.OtherBlobs)
            : packing;
    }

    /// <summary>Packs the locked checkpoints from one to another.</summary>
    internal Task<BatchPacking> PackAsync(Hash256 first, Hash256 last)
    {
        // The locks are checked for each request: one can become void after the packing.
        LockCertificate[] run = [.. backlog.Locks.SkipWhile(held => held.Checkpoint.Hash != first)];
        run = run[..(Array.FindIndex(run, held => held.Checkpoint.Hash == last) + 1)];
        if (run.Length < 2
            || run.Zip(run.Skip(1)).Any(static pair => pair.Second.Checkpoint.Parent != pair.First.Checkpoint.Hash))
        {
            return Task.FromResult<BatchPacking>(Refuse(LockedBatchFault.NotLocked));
        }

        if (run.Length > LockedBatch.MaxCheckpoints
            || run.Sum(static held => Math.Max(0, (held.Data?.Blobs.VersionedHashes.Length ?? 0) - 1))
                > BlobSidecar.MaxBlobs)
        {
            return Task.FromResult<BatchPacking>(Refuse(LockedBatchFault.TooLarge));
        }

        lock (_gate)
        {
            if (_newest is not { } known || (known.First, known.Last) != (first, last)
                || known.Packing is not ({ IsCompleted: false }
                    or { IsCompletedSuccessfully: true, Result: BatchPacking.Packed }))
            {
                _newest = (first, last, Task.Run(() => PackAsync(run)));
            }

            return _newest.Value.Packing;
        }
    }

    private static BatchPacking.Refused Refuse(LockedBatchFault fault) => new(fault);

    private async Task<BatchPacking> PackAsync(LockCertificate[] run)
    {
        List<LockedBatch.Entry> entries = [];
        List<BlobFrame> frames = [];
        foreach (LockCertificate held in run)
        {
            if (l1()?.State.Inbox.CountAt(held.Checkpoint.InHash) is not { } deposits
                || await checkpoints.CompleteAsync(held).ConfigureAwait(false) is not { } complete
                || !BlobFrame.Decode(complete.Blobs).TryGet(out BlobFrame? frame, out _))
            {
                return Refuse(LockedBatchFault.DataMissing);
            }

            entries.Add(new LockedBatch.Entry(held.Checkpoint, deposits));
            frames.Add(frame);
        }

        if (frames.Sum(static frame => (long)frame.BodyLength) > BlobFrame.MaxBodyLength)
        {
            return Refuse(LockedBatchFault.TooLarge);
        }

        CheckpointData?[] data = await BackgroundWork.RunAsync(() => frames.Select(Decode).ToArray())
            .ConfigureAwait(false);
        if (!data.Select(static one => one?.Header).SequenceEqual(run.Select(static held => held.Checkpoint)))
        {
            return Refuse(LockedBatchFault.DataMissing);
        }

        BlobResult<ImmutableArray<Bytes>> packed = await BackgroundWork
            .RunAsync(() => CheckpointBatch.Pack(data.OfType<CheckpointData>(), frames[^1].Attestations))
            .ConfigureAwait(false);
        if (!packed.TryGet(out ImmutableArray<Bytes> blobs, out _))
        {
            return Refuse(LockedBatchFault.TooLarge);
        }

        ImmutableArray<Hash256> hashes =
            await BackgroundWork.RunAsync(() => blobs.Select(HashOf).ToImmutableArray()).ConfigureAwait(false);

        // The local folder has them if only the archive has failed.
        return await backlog.Blobs.KeepAsync(hashes, blobs).ConfigureAwait(false)
            || await backlog.Blobs.FindAsync(hashes).ConfigureAwait(false) is not null
                ? new BatchPacking.Packed(new LockedBatch([.. entries], new LockedBlobs(hashes)))
                : Refuse(LockedBatchFault.NotStored);
    }

    private static CheckpointData? Decode(BlobFrame frame) =>
        CheckpointData.FromFrame(frame).TryGet(out CheckpointData? data, out _) ? data : null;

    private static Hash256 HashOf(Bytes blob) =>
        KnownBlobs.HashOf(blob.Span) ?? throw new InvalidOperationException("The packer produced an invalid blob.");
}
