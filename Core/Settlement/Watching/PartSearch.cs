using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Settlement.BlobStores;
using Hashes = System.Collections.Immutable.ImmutableArray<Cloud.Protocol.Primitives.Hash256>;

namespace Cloud.Settlement.Watching;

/// <summary>Finds the blobs that were posted ahead of a checkpoint, however the contract was called.</summary>
/// <remarks>
/// Anybody may post a copy of a publication through a contract whose calldata shows nothing. Each source is checked
/// against the hash that the rollup's contract has, so none is trusted. Thread-safe.
/// </remarks>
internal sealed class PartSearch(IL1Client client, IBlobSource blobs, Address rollup)
{
    // Each costs a request to L1. A checkpoint has at most 95.
    private const int MaxCandidates = 256;

    // A reader that waits asks again at each poll, and must not repeat the work.
    private volatile Attempt? _last;

    /// <summary>Asks the calldata, the event with all blobs, whoever has kept the list, and older events.</summary>
    /// <returns>Versioned hashes in order; none where its own blobs are all.</returns>
    internal async Task<Hashes> FindAsync(
        PostedCheckpoint posted, L1TransactionData transaction, CancellationToken token)
    {
        if (PostedBlobs.AheadOf(transaction, posted.Record.BlobsHash) is { } named)
        {
            return named;
        }

        // A batch has no parts.
        ImmutableArray<Hash256> own = transaction.BlobHashes;
        if (own.IsEmpty || posted.Record.IsInsideBatch)
        {
            throw FalseHashes(posted.Transaction);
        }

        return (await FindNamedAsync(posted, token).ConfigureAwait(false)
            ?? await blobs.FindListAsync(posted.Record.BlobsHash, token).ConfigureAwait(false)) is not { } all
            ? await SearchAsync(posted, transaction, token).ConfigureAwait(false)
            : all.AsSpan().StartsWith(own.AsSpan())
                ? all[own.Length..]
                : throw FalseHashes(posted.Transaction);
    }

    private static L1Exception FalseHashes(Hash256 transaction) => new(new L1Failure.Unavailable(
        $"L1 gives other blob hashes for the transaction {transaction} than the contract saw. "
        + "Name another endpoint (--l1): this one returns false data."));

    /// <summary>The list in the posting's event; null without one. If L1 fails, the search reports that.</summary>
    private async Task<Hashes?> FindNamedAsync(PostedCheckpoint posted, CancellationToken token) =>
        await client.GetLogsAsync(new LogFilter(rollup, posted.Block.Number, posted.Block.Number), token)
            .OrNullAsync().ConfigureAwait(false) is { } logs
            ? logs.Select(RollupEvent.Read).OfType<RollupEvent.BlobsNamed>().FirstOrDefault(
                named => CheckpointRecord.HashOfBlobs(named.VersionedHashes.AsSpan()) == posted.Record.BlobsHash)
                ?.VersionedHashes
            : null;

    private async Task<Hashes> SearchAsync(
        PostedCheckpoint posted, L1TransactionData transaction, CancellationToken token)
    {
        (ImmutableArray<Hash256> own, Hash256 wanted) = (transaction.BlobHashes, posted.Record.BlobsHash);
        Hash256 ownHash = CheckpointRecord.HashOfBlobs(own.AsSpan());
        Attempt attempt = _last = _last is { } last && last.Key == (posted, ownHash) ? last : new((posted, ownHash));
        List<ImmutableArray<Hash256>> newestFirst = [];
        HashSet<Hash256> seen = [];
        await foreach (ImmutableArray<L1Log> events in
            PostedBlobs.ListAsync(client, rollup, posted, token).ConfigureAwait(false))
        {
            foreach (L1Log log in events.Where(log => seen.Count < MaxCandidates && seen.Add(log.Topics[1])))
            {
                if (!attempt.Parts.TryGetValue(log.Topics[1], out ImmutableArray<Hash256> part))
                {
                    L1TransactionData? sent =
                        await client.GetTransactionAsync(log.TransactionHash, log.BlockHash, token)
                        .ConfigureAwait(false);
                    if (sent is null || CheckpointRecord.HashOfBlobs(sent.BlobHashes.AsSpan()) != log.Topics[1])
                    {
                        throw FalseHashes(log.TransactionHash);
                    }

                    part = attempt.Parts[log.Topics[1]] = sent.BlobHashes;
                }

                newestFirst.Add(part);
            }

            if ((PartOrder.FindNamed(own, newestFirst, transaction.Input, wanted)
                ?? await TryOrdersAsync(attempt, own, newestFirst, wanted, token).ConfigureAwait(false)) is { } found)
            {
                Hashes ahead = [.. found.SelectMany(static part => part)];
                await blobs.KeepListAsync([.. own, .. ahead], token).ConfigureAwait(false);
                return ahead;
            }
        }

        throw new L1Exception(new L1Failure.Unavailable(
            $"Neither the transaction {posted.Transaction} nor the contract's events show which blobs checkpoint "
            + $"{posted.Number} has. Name a blob store of the committee (--blobs) or a peer, which keep the list. If "
            + "the call went to the contract directly, name another endpoint (--l1): this one returns false data."));
    }

    /// <summary>Tries the newest parts, and twice as many each time, so that old ones do not use up the work.</summary>
    private static async Task<ImmutableArray<Hashes>?> TryOrdersAsync(
        Attempt attempt,
        ImmutableArray<Hash256> own,
        List<ImmutableArray<Hash256>> newestFirst,
        Hash256 wanted,
        CancellationToken token)
    {
        for (int count = attempt.Tried; count < newestFirst.Count; attempt.Tried = count)
        {
            count = Math.Min(newestFirst.Count, count < PartOrder.AlwaysFound ? PartOrder.AlwaysFound : 2 * count);
            ImmutableArray<Hash256>[] parts = [.. newestFirst.Take(count).Reverse()];
            if (await BackgroundWork.RunAsync(() => PartOrder.Find(own, parts, wanted), token).ConfigureAwait(false)
                is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private sealed class Attempt((PostedCheckpoint Posted, Hash256 Own) key)
    {
        internal (PostedCheckpoint Posted, Hash256 Own) Key => key;

        /// <summary>The versioned hashes of each part, by the hash in its event.</summary>
        internal ConcurrentDictionary<Hash256, ImmutableArray<Hash256>> Parts { get; } = [];

        /// <summary>How many of the newest parts were searched in vain.</summary>
        internal int Tried { get; set; }
    }
}
