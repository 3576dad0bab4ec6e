using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.L1.Work;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Publishing;

/// <summary>Makes of a certified checkpoint what its transaction consists of, all but the signature. The same checkpoint with the same certificate gives the same blobs.</summary>
/// <param name="reader">Finds out what is wrong with a checkpoint that has to go first.</param>
/// <param name="clock">The contract's time.</param>
/// <param name="isStreamed">See <see cref="CheckpointPacker.Pack"/>.</param>
public sealed class PublicationPacker(CheckpointReader reader, RollupClock clock, bool isStreamed = false)
{
    private readonly Lock _gate = new();
    private (CheckpointHeader Header, CheckpointCertificate? Certificate, Task<Blobs> Blobs)? _last;

    /// <summary>Refuses what would skip a called checkpoint; null where a call reserves no place.</summary>
    public CallRule? Calls { get; init; }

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

        if ((publication.IsForLockVote ? 0 : state.Inbox.CountAt(header.InHash)) is not { } deposits)
        {
            return new PackingOutcome.Early("the messages that it consumes are not on L1");
        }

        if (Calls?.Refuse(state, header.Slot, header.Hash, header.Parent) is { } reserved)
        {
            return new PackingOutcome.Refused(reserved);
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

        (BlobResult<ImmutableArray<Bytes>> packed, ImmutableArray<Hash256> hashes) =
            await BlobsOfAsync(publication).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!packed.TryGet(out ImmutableArray<Bytes> blobs, out BlobRefusal? refusal))
        {
            return new PackingOutcome.Refused(refusal.ToString());
        }

        PublicationPayload payload = new(
            header, default, new CommitteeTree(committee).ProposerProof(header.Slot), deposits, blobs, invalidation.IsEmpty ? null : publication.InvalidateFirst, invalidation)
        {
            VersionedHashes = blobs.Length > BlobSidecar.MaxBlobs ? hashes : [],
        };
        ulong expires = (ulong)Math.Max(0, publication.Expires.ToUnixTimeSeconds());
        return new PackingOutcome.Packed(
            new PublicationRequest(payload, CheckpointRecord.HashOfBlobs(hashes.AsSpan()), clock.StartOf(header.Slot), Math.Min(clock.DeadlineOf(header.Slot), expires)), hashes);
    }

    /// <summary>Whether blobs that somebody else has packed decode to a checkpoint, with its sign-off.</summary>
    internal bool IsDataOf(CheckpointHeader header, ImmutableArray<Bytes> blobs, RollupState state) =>
        state.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? committee)
        && Calls?.Refuse(state, header.Slot, header.Hash, header.Parent) is null
        && BlobFrame.KindOf(blobs[0].Span) == AttestationKind.Executed

        // Readers take a batch's frame for unreadable unless it was posted as a batch.
        && !BlobFrame.IsBatch(blobs[0].Span)
        && AttestationCheck.Find(reader.Domains, committee, new(header.Hash, default, header.Slot, 0), blobs[0].Span) is null
        && OpenedBody.Open(blobs).TryGet(out OpenedBody? body, out _)
        && body.Find(header.Hash, header.Slot).TryGet(out _, out _);

    /// <summary>The proposer and the lock voters of a process ask at the same time, and share the work.</summary>
    private Task<Blobs> BlobsOfAsync(CheckpointPublication publication)
    {
        lock (_gate)
        {
            if (_last is { } last && last.Header == publication.Header && last.Certificate == publication.Certificate
                && last.Blobs is { IsCompleted: false }
                    or { IsCompletedSuccessfully: true, Result.VersionedHashes.IsEmpty: false })
            {
                return last.Blobs;
            }

            Task<Blobs> blobs = BackgroundWork.RunAsync(() => Commit(CheckpointPacker.Pack(publication, isStreamed)));
            _last = (publication.Header, publication.Certificate, blobs);
            return blobs;
        }
    }

    /// <summary>The blobs' proofs take longer than their commitments, and are for whoever sends them.</summary>
    private static Blobs Commit(BlobResult<ImmutableArray<Bytes>> packed) =>
        new(packed, packed.TryGet(out ImmutableArray<Bytes> blobs, out _) ? [.. blobs.Select(HashOf)] : []);

    private static Hash256 HashOf(Bytes blob) => KnownBlobs.HashOf(blob.Span) ?? throw new InvalidOperationException("The packer produced an invalid blob.");

    private sealed record Blobs(BlobResult<ImmutableArray<Bytes>> Packed, ImmutableArray<Hash256> VersionedHashes);
}
