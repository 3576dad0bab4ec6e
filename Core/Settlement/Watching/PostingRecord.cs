using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Watching;

/// <summary>What a checkpoint's event lacks: its blobs and its header. A watcher stores one for each posting.</summary>
/// <remarks>They come from the calldata. If a call through another contract hides them, a reader adds them.</remarks>
/// <param name="Id">See <see cref="IdOf"/>.</param>
/// <param name="Own">The versioned hashes of the transaction's own blobs.</param>
/// <param name="Ahead">Those of the blobs that were posted ahead of it.</param>
/// <param name="Header">Null if it is not known. Inside a batch only the blobs have it.</param>
/// <param name="Listed">The parents that a batch's calldata lists for it, of which decoys make several.</param>
internal sealed record PostingRecord(
    Hash256 Id,
    ImmutableArray<Hash256> Own,
    ImmutableArray<Hash256> Ahead,
    CheckpointHeader? Header,
    ImmutableArray<Hash256> Listed)
{
    /// <summary>The versioned hashes of all blobs, in order.</summary>
    public ImmutableArray<Hash256> BlobHashes => [.. Own, .. Ahead];

    /// <summary>The hashes that its parent can have; none if that is not known.</summary>
    public ImmutableArray<Hash256> Parents => Header is { } header ? [header.Parent] : Listed;

    /// <summary>A transaction can post several checkpoints, and a checkpoint can be posted again.</summary>
    public static Hash256 IdOf(PostedCheckpoint posted) => Keccak256.Hash(
        [.. posted.Transaction.ToArray(), .. posted.Record.Hash().ToArray()]);

    /// <summary>As much as a transaction shows of a checkpoint.</summary>
    public static PostingRecord Of(PostedCheckpoint posted, L1TransactionData sent)
    {
        CheckpointRecord record = posted.Record;
        PostingRecord posting =
            new(IdOf(posted), sent.BlobHashes, PostedBlobs.AheadOf(sent, record.BlobsHash) ?? [], null, []);
        return record.IsInsideBatch
            ? posting with { Listed = [.. BatchCalls.FindParents(sent.Input.Span, record)] }
            : posting with { Header = HeaderSearch.Find(sent.Input.Span, record.PayloadHash) };
    }

    /// <summary>The records of those checkpoints of which some transactions show all.</summary>
    public static IEnumerable<PostingRecord> AllIn(
        IEnumerable<L1TransactionData> transactions, IEnumerable<PostedCheckpoint> checkpoints) =>
        from posted in checkpoints.DistinctBy(IdOf)
        join sent in transactions on posted.Transaction equals sent.Hash
        let posting = Of(posted, sent)
        where posting.Fits(posted)
        select posting;

    /// <summary>As much as L1 shows of a checkpoint; null if it lacks the transaction.</summary>
    public static async Task<PostingRecord?> FetchAsync(
        IL1Client l1, PostedCheckpoint posted, CancellationToken token) =>
        await l1.GetTransactionAsync(posted.Transaction, posted.Block.Hash, token).ConfigureAwait(false) is { } sent
            ? Of(posted, sent)
            : null;

    /// <summary>Whether it has the blobs and header that the contract saw. Inside a batch a parent will do.</summary>
    public bool Fits(PostedCheckpoint posted)
    {
        (CheckpointRecord record, Hash256 blobs) = (posted.Record, CheckpointRecord.HashOfBlobs(BlobHashes.AsSpan()));
        return !Own.IsEmpty
            && (record.IsInsideBatch ? CheckpointRecord.MarkOf(blobs) : blobs) == record.BlobsHash
            && (Header is null ? record.IsInsideBatch && !Listed.IsEmpty : Header.Hash == record.PayloadHash);
    }
}
