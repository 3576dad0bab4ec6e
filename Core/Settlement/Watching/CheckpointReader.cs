using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>Reads posted checkpoints from L1 and blobs, and judges their attestations before it looks at anything else in the blobs. Total: any calldata and any blobs give a reading.</summary>
/// <param name="client">L1.</param>
/// <param name="blobs">Where blobs are read.</param>
/// <param name="domains">The rollup.</param>
/// <param name="epochSlots">Slots of an epoch.</param>
public sealed partial class CheckpointReader(IL1Client client, IBlobSource blobs, SigningDomains domains, uint epochSlots)
{
    private readonly PartSearch _parts = new(client, blobs, domains.Context.Rollup);
    private readonly StoredWatcher? _watcher;

    // The checkpoints of a batch are read one after the other, and its blobs are fetched and decompressed once.
    private volatile OpenBatch? _batch;

    /// <summary>Makes a reader that uses a watcher's postings, and adds what their calldata hides.</summary>
    /// <param name="watcher">L1.</param>
    /// <param name="blobs">Where blobs are read.</param>
    /// <param name="domains">The rollup.</param>
    /// <param name="epochSlots">Slots of an epoch.</param>
    public CheckpointReader(StoredWatcher watcher, IBlobSource blobs, SigningDomains domains, uint epochSlots)
        : this((watcher ?? throw new ArgumentNullException(nameof(watcher))).Client, blobs, domains, epochSlots) =>
        _watcher = watcher;

    /// <summary>Reads a checkpoint.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="parent">The one below it.</param>
    /// <param name="state">The contract when it was posted.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What it is.</returns>
    public Task<CheckpointReading> ReadAsync(PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, CancellationToken cancellationToken = default) =>
        ReadAsync(posted, parent, state, wantsChunks: true, cancellationToken);

    /// <summary>Judges a checkpoint as <see cref="ReadAsync(PostedCheckpoint, PostedCheckpoint, RollupState, CancellationToken)"/> does, and decodes its chunks only where the calldata does not show its header.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="parent">The one below it.</param>
    /// <param name="state">The contract's state with it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Mostly <see cref="CheckpointReading.Attested"/>.</returns>
    public Task<CheckpointReading> ReadHeaderAsync(PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, CancellationToken cancellationToken = default) =>
        ReadAsync(posted, parent, state, wantsChunks: false, cancellationToken);

    /// <summary>Reads a checkpoint that is known to be attested by its committee: by its proof, or since that was looked at before.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What it is; never <see cref="CheckpointReading.Invalid"/>.</returns>
    public async Task<CheckpointReading> ReadProvenAsync(PostedCheckpoint posted, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(posted);
        if (posted.Record.IsInsideBatch && _batch is { } batch && batch.Mark == posted.Record.BlobsHash
            && batch.Transaction == posted.Transaction)
        {
            CheckpointReading picked = await BackgroundWork
                .RunAsync(() => Pick(posted, batch.Posting, batch.Body, null), cancellationToken).ConfigureAwait(false);
            return await OrMendedAsync(picked, posted, batch.Posting, default, cancellationToken).ConfigureAwait(false);
        }

        (PostingRecord? posting, ImmutableArray<Bytes> data, string? problem) = await ReadDataAsync(posted, cancellationToken).ConfigureAwait(false);
        if (posting is null)
        {
            return new CheckpointReading.Unavailable(problem!);
        }

        CheckpointReading reading =
            await BackgroundWork.RunAsync(() => Read(posted, posting, data), cancellationToken).ConfigureAwait(false);
        return await OrMendedAsync(reading, posted, posting, data[0], cancellationToken).ConfigureAwait(false);
    }

    private async Task<CheckpointReading> ReadAsync(PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, bool wantsChunks, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(posted);
        ArgumentNullException.ThrowIfNull(parent);
        ArgumentNullException.ThrowIfNull(state);

        // The contract has checked a quorum's signatures of the batch.
        if (posted.Record.IsInsideBatch)
        {
            return await ReadProvenAsync(posted, cancellationToken).ConfigureAwait(false);
        }

        ulong epoch = posted.Record.Slot / epochSlots;
        if (!state.Committees.TryGetValue(epoch, out Committee? committee))
        {
            return new CheckpointReading.Unavailable($"The committee of epoch {epoch} is not known. Follow the rollup from the block of its deployment on, or from one before it.");
        }

        (PostingRecord? posting, ImmutableArray<Bytes> blobs, string? problem) = await ReadDataAsync(posted, cancellationToken).ConfigureAwait(false);
        if (posting is null)
        {
            return new CheckpointReading.Unavailable(problem!);
        }

        // Signatures of the committee and a decompression.
        CheckpointReading reading = await BackgroundWork
            .RunAsync(() => Read(posted, parent, committee, posting, blobs, wantsChunks), cancellationToken)
            .ConfigureAwait(false);
        return await OrMendedAsync(reading, posted, posting, blobs[0], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The posting of a checkpoint and its blobs; or why they cannot be had.</summary>
    private async Task<(PostingRecord? Posting, ImmutableArray<Bytes> Blobs, string? Problem)> ReadDataAsync(PostedCheckpoint posted, CancellationToken cancellationToken)
    {
        PostingRecord posting;
        try
        {
            posting = _watcher?.FindPosting(posted)
                ?? await FetchAsync(posted, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return (null, [], exception.Message);
        }

        ImmutableArray<Hash256> ahead = FaultOf(posting) is null ? posting.Ahead : [];
        BlobReading reading = await ReadBlobsAsync(posted, posting.Own, ahead, cancellationToken).ConfigureAwait(false);
        return reading is BlobReading.Found all
            ? (posting, all.Blobs, null)
            : (null, [], ((BlobReading.Unavailable)reading).Message);
    }

    /// <summary>Reads from L1 a posting that is not stored, with all its blobs.</summary>
    private async Task<PostingRecord> FetchAsync(PostedCheckpoint posted, CancellationToken token)
    {
        L1TransactionData sent =
            await client.GetTransactionAsync(posted.Transaction, posted.Block.Hash, token).ConfigureAwait(false)
            ?? throw new L1Exception(new L1Failure.Unavailable(
                $"L1 does not know the transaction {posted.Transaction} of a block that it has. "
                + "Name another endpoint (--l1)."));
        ImmutableArray<Hash256> ahead = await _parts.FindAsync(posted, sent, token).ConfigureAwait(false);
        return PostingRecord.Of(posted, sent) with { Ahead = ahead };
    }

    /// <summary>Why no reader can ever have a posting's blobs, so that only its own are read; or null.</summary>
    private static BlobRefusal.NotBlobs? FaultOf(PostingRecord posting) => posting.Ahead.Length >= BlobFrame.MaxBlobs
        ? new($"{posting.BlobHashes.Length} blobs are named, and a checkpoint has at most {BlobFrame.MaxBlobs}")
        : null;

    /// <summary>Reads the blobs of a posting's transaction, and then those that were posted ahead of it.</summary>
    private async Task<BlobReading> ReadBlobsAsync(
        PostedCheckpoint posted, ImmutableArray<Hash256> own, ImmutableArray<Hash256> ahead, CancellationToken token)
    {
        BlobReading first = await blobs.ReadAsync(posted.Block, posted.Timestamp, own, token).ConfigureAwait(false);
        if (first is not BlobReading.Found found || ahead.IsEmpty)
        {
            return first;
        }

        BlobReading rest = await ReadPartsAsync(posted, ahead, token).ConfigureAwait(false);
        return rest is BlobReading.Found parts ? new BlobReading.Found([.. found.Blobs, .. parts.Blobs]) : rest;
    }

    /// <summary>Reads the blobs that were posted ahead of a checkpoint.</summary>
    /// <remarks>Blobs that are not found are no verdict, since another reader may have them.</remarks>
    private async Task<BlobReading> ReadPartsAsync(
        PostedCheckpoint posted, ImmutableArray<Hash256> ahead, CancellationToken cancellationToken)
    {
        ImmutableArray<PostedPart> parts;
        try
        {
            parts = await PostedBlobs.LocateAsync(client, domains.Context.Rollup, posted, ahead, cancellationToken)
                .ConfigureAwait(false) ?? throw new L1Exception(PostedBlobs.LacksEvents(posted));
        }
        catch (L1Exception exception)
        {
            // Only a beacon node needs their block. A store and peers find blobs by their hashes.
            return await blobs.ReadAsync(posted.Block, posted.Timestamp, ahead, cancellationToken).ConfigureAwait(false)
                is BlobReading.Found kept
                ? kept
                : new BlobReading.Unavailable(exception.Message);
        }

        ImmutableArray<Bytes>.Builder all = ImmutableArray.CreateBuilder<Bytes>();
        foreach ((ImmutableArray<Hash256> hashes, L1Log log) in parts)
        {
            L1Block? block;
            try
            {
                block = await client.GetBlockAsync(log.BlockHash, cancellationToken).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                return new BlobReading.Unavailable(exception.Message);
            }

            if (block is null)
            {
                return new BlobReading.Unavailable(
                    $"L1 does not have the block {log.BlockNumber} any more, in which blobs of checkpoint "
                    + $"{posted.Number} were.");
            }

            BlobReading reading = await blobs.ReadAsync(new L1BlockRef(block.Number, block.Hash), block.Timestamp, hashes, cancellationToken).ConfigureAwait(false);
            if (reading is not BlobReading.Found found)
            {
                return reading;
            }

            all.AddRange(found.Blobs);
        }

        return new BlobReading.Found(all.ToImmutable());
    }

    internal SigningDomains Domains => domains;

    private CheckpointReading Read(PostedCheckpoint posted, PostedCheckpoint parent, Committee committee, PostingRecord posting, ImmutableArray<Bytes> blobs, bool wantsChunks)
    {
        ReadOnlySpan<byte> first = blobs[0].Span;
        if (AttestationCheck.Find(domains, committee, posted.Record, first) is { } fault)
        {
            Accusation accusation = AttestationCheck.Accuse(fault, posted.Number, posted.Record, parent.Record, posting.BlobHashes, committee, first);
            return new CheckpointReading.Invalid(fault, accusation, posting.Header);
        }

        // Older contracts take no batch, and their older readers do not know its frame.
        if (!parent.Record.IsInsideBatch && BlobFrame.IsBatch(first))
        {
            return new CheckpointReading.Unreadable(
                new BlobRefusal.BadFrame("of a batch, not of one checkpoint"), posting.Header);
        }

        if (wantsChunks || FaultOf(posting) is not null || posting.Header is not { } header)
        {
            return Read(posted, posting, blobs);
        }

        Complete(posted, posting, header);
        return new CheckpointReading.Attested(header) { IsPrefix = BlobFrame.KindOf(first).IsPrefix() };
    }

    private CheckpointReading Read(PostedCheckpoint posted, PostingRecord posting, ImmutableArray<Bytes> blobs)
    {
        CheckpointRecord record = posted.Record;
        if (FaultOf(posting) is { } fault)
        {
            return new CheckpointReading.Unreadable(fault, posting.Header);
        }

        if (!BlobFrame.Decode(blobs).TryGet(out BlobFrame? frame, out BlobRefusal? reason)
            || !OpenedBody.Open(frame).TryGet(out OpenedBody? body, out reason))
        {
            return new CheckpointReading.Unreadable(reason, posting.Header);
        }

        // The others of the batch share its blobs, and not its header.
        _batch = record.IsInsideBatch
            ? new OpenBatch(posted.Transaction, record.BlobsHash, posting with { Header = null }, body)
            : null;
        return Pick(posted, posting, body, record.IsInsideBatch ? null : frame.Attestations);
    }

    private CheckpointReading Pick(
        PostedCheckpoint posted, PostingRecord posting, OpenedBody body, BlobAttestations? attestations)
    {
        CheckpointRecord record = posted.Record;
        if (!body.Find(record.PayloadHash, record.Slot, isLast: !record.IsInsideBatch)
            .TryGet(out CheckpointData? data, out BlobRefusal? reason))
        {
            return new CheckpointReading.Unreadable(reason, posting.Header);
        }

        Complete(posted, posting, data.Header);
        return new CheckpointReading.Readable(data) { Attestations = attestations };
    }

    /// <summary>Stores what the calldata has hidden, for proofs, costs, snapshots and the archive of events.</summary>
    private void Complete(PostedCheckpoint posted, PostingRecord posting, CheckpointHeader header) =>
        _ = _watcher?.Find(log =>
        {
            if (log.FindPosting(posted)?.Parents.Contains(header.Parent) != true
                && log.FindBlock(posted.Block.Hash) is not null)
            {
                log.Add(new PostingRecord(PostingRecord.IdOf(posted), posting.Own, posting.Ahead, header, []));
            }

            return log;
        });

    private sealed record OpenBatch(Hash256 Transaction, Hash256 Mark, PostingRecord Posting, OpenedBody Body);
}
