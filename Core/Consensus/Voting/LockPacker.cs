using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Packs and stores the blobs that the local validators name in their lock votes.</summary>
/// <remarks>They are the blobs that the proposer publishes: the same chunks, certificate and packer.</remarks>
internal sealed partial class LockPacker(
    IL1 l1,
    ILocal<IReplicaReader> replica,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    IValidatorKeys keys,
    PipelineOptions options,
    DutyScope scope,
    ILockArchive? archive = null)
{
    /// <summary>The blobs of a checkpoint; null while they cannot be packed.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="certificate">The valid certificate that the slot's tally has stored.</param>
    internal async Task<LockedBlobs?> PackAsync(CheckpointHeader header, CheckpointCertificate certificate)
    {
        // The slots of all rollups of a process end together, and so would their blob commitments.
        await scope.DelayAsync(options.Stagger);
        PackingOutcome outcome = await FindChunksAsync(header) is { } chunks
            ? await l1.PackAsync(
                new CheckpointPublication(header, certificate, chunks, default, DateTimeOffset.MaxValue)
                {
                    IsForLockVote = true,
                },
                scope.Stopped)
            : new PackingOutcome.Early("its chunks were not found");
        switch (outcome)
        {
            case PackingOutcome.Packed { IsKept: false }:
                LogNotPacked(scope.Logger, header.Slot, "they could not be stored. Check the data folder's disk");
                return null;
            case PackingOutcome.Packed packed:
                return new LockedBlobs(packed.VersionedHashes);
            case PackingOutcome.Early early:
                LogNotPacked(scope.Logger, header.Slot, early.Reason);
                return null;
            case PackingOutcome.Refused refused:
                LogNotPacked(scope.Logger, header.Slot, refused.Reason);
                return null;
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    /// <summary>Whether another member's blobs are stored here now, and L1 would take them as the checkpoint.</summary>
    /// <remarks>No compressor needs twice as many as this one. Padding would only make the poster pay.</remarks>
    internal async Task<bool> CheckAsync(CheckpointHeader header, LockedBlobs named, LockedBlobs? own) =>
        named.VersionedHashes.Length <= 2 * own?.VersionedHashes.Length
        && await slotTallies.PullBlobs(named) && await l1.IsDataOfAsync(header, named, scope.Stopped);

    /// <summary>Whether the keys may vote for some blobs, because the archive has them now (rule 10).</summary>
    internal async Task<bool> ArchiveAsync(LockedBlobs? blobs) =>
        archive is null || blobs is null || await archive.KeepAsync(blobs, scope.Stopped);

    /// <summary>Whether the node may show a lock, because it outlives the loss of this disk now.</summary>
    /// <remarks>Another operator that has voted has the data too, and goes on with the lock in any case.</remarks>
    internal async Task<bool> ArchiveAsync(LockCertificate held, Committee committee) =>
        archive is null || held.Data is null || await archive.KeepAsync(held, scope.Stopped)
        || committee.Members.Index().Any(one => !keys.IsOwn(one.Item) && held.Signers.Find(one.Index) is not null);

    /// <summary>A voter need not have executed the chunks: the certified header commits to every byte.</summary>
    private async Task<ImmutableArray<ChunkProposal>?> FindChunksAsync(CheckpointHeader header)
    {
        if ((replica.Node.View.FindChunks(header) ?? await PullAsync(header)) is not { } found)
        {
            return null;
        }

        ChunkProposal[] chunks = [.. found.Select(replica.Node.View.Complete)];
        for (int i = 0; i < chunks.Length; i++)
        {
            if (chunks[i].Bodies is null)
            {
                chunks[i] = await chunkTallies.CompleteAsync(chunks[i], options.CallTimeout, scope.Time, scope.Stopped);
            }
        }

        return Array.TrueForAll(chunks, static chunk => chunk.Bodies is not null) ? [.. chunks] : null;
    }

    private Task<ImmutableArray<ChunkProposal>?> PullAsync(CheckpointHeader header) =>
        chunkTallies.Pull(header).Within(options.CallTimeout * (header.Chunks + 1), scope);

    [LoggerMessage(7, LogLevel.Information, "The lock votes of slot {Slot} wait for its blobs: {Reason}")]
    private static partial void LogNotPacked(ILogger logger, ulong slot, string reason);
}
