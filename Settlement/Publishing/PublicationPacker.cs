using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Following;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.Publishing;

/// <summary>Makes of a certified checkpoint what its transaction consists of, all but the signature. The same checkpoint with the same certificate gives the same blobs.</summary>
/// <param name="reader">Finds out what is wrong with a checkpoint that has to go first.</param>
/// <param name="clock">The contract's time.</param>
/// <param name="isStreamed">See <see cref="CheckpointPacker.Pack"/>.</param>
public sealed class PublicationPacker(CheckpointReader reader, RollupClock clock, bool isStreamed = false)
{
    /// <summary>Packs a checkpoint.</summary>
    /// <param name="publication">The checkpoint, with its certificate and its chunks' bodies.</param>
    /// <param name="state">The contract as it was seen last.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What has to be signed, or why there is nothing.</returns>
    public async Task<PackingOutcome> PackAsync(CheckpointPublication publication, RollupState state, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(publication);
        ArgumentNullException.ThrowIfNull(state);
        CheckpointHeader header = publication.Header;
        if (!state.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? committee))
        {
            return new PackingOutcome.Early("the slot's committee is not on L1");
        }

        if (state.Inbox.CountAt(header.InHash) is not { } deposits)
        {
            return new PackingOutcome.Early("the messages that it consumes are not on L1");
        }

        Bytes invalidation = default;
        if (publication.InvalidateFirst is { } bad)
        {
            if (state.At(bad) is not { } posted || state.At(bad - 1) is not { } parent
                || await reader.ReadAsync(posted, parent, state, cancellationToken).ConfigureAwait(false) is not CheckpointReading.Invalid invalid)
            {
                return new PackingOutcome.Early($"nothing is known to be wrong with checkpoint {bad}, which was to be removed first");
            }

            invalidation = RollupCalls.Invalidate(invalid.Accusation);
        }

        if (!(await BackgroundWork.RunAsync(() => CheckpointPacker.Pack(publication, isStreamed), cancellationToken).ConfigureAwait(false)).TryGet(out ImmutableArray<Bytes> blobs, out BlobRefusal? refusal))
        {
            return new PackingOutcome.Refused(refusal.ToString());
        }

        // Their proofs take longer, and are for whoever sends them.
        ImmutableArray<Hash256> hashes = await BackgroundWork.RunAsync<ImmutableArray<Hash256>>(() => [.. blobs.Select(HashOf)], cancellationToken).ConfigureAwait(false);
        PublicationPayload payload = new(
            header, default, new CommitteeTree(committee).ProposerProof(header.Slot), deposits, blobs, invalidation.IsEmpty ? null : publication.InvalidateFirst, invalidation)
        {
            VersionedHashes = blobs.Length > BlobSidecar.MaxBlobs ? hashes : [],
        };
        ulong expires = (ulong)Math.Max(0, publication.Expires.ToUnixTimeSeconds());
        return new PackingOutcome.Packed(
            new PublicationRequest(payload, CheckpointRecord.HashOfBlobs(hashes.AsSpan()), clock.StartOf(header.Slot), Math.Min(clock.DeadlineOf(header.Slot), expires)), hashes);
    }

    private static Hash256 HashOf(Bytes blob) => KnownBlobs.HashOf(blob.Span) ?? throw new InvalidOperationException("The packer produced an invalid blob.");
}
