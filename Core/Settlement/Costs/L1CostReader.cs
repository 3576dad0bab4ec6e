using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Costs;

/// <summary>Reads from receipts what mined transactions have cost. Not thread-safe.</summary>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class L1CostReader(IL1Client client, Address rollup)
{
    /// <summary>Seconds of L1's time after which the blob schedule is read again, since a fork can change it.</summary>
    private const ulong ScheduleLife = 3_600;

    private BlobSchedule? _schedule;
    private ulong _scheduleUntil;

    /// <summary>Knows the parts of a posting whose calldata hides them; null for none.</summary>
    public StoredWatcher? Watcher { get; init; }

    /// <summary>The cost of a transaction.</summary>
    /// <param name="receipt">Its receipt.</param>
    /// <param name="block">Its block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The cost.</returns>
    public async Task<L1Cost> ReadAsync(L1Receipt receipt, L1Block block, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(receipt);
        ArgumentNullException.ThrowIfNull(block);
        if (receipt.BlobGasUsed > 0 && block.Timestamp >= _scheduleUntil)
        {
            try
            {
                _schedule = await client.GetBlobScheduleAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsTransient: false })
            {
                _schedule = null;
            }

            _scheduleUntil = block.Timestamp + ScheduleLife;
        }

        // Anvil's receipts have a wrong blob price, so it counts only where no schedule covers the block.
        UInt256 blobPrice = _schedule?.At(block.Timestamp).ActivationTime <= block.Timestamp
            ? _schedule.PriceOf(block.ExcessBlobGas, block.Timestamp)
            : receipt.BlobGasPrice;
        return new L1Cost(
            receipt.GasUsed,
            Times(receipt.EffectiveGasPrice, receipt.GasUsed),
            receipt.BlobGasUsed,
            Times(blobPrice, receipt.BlobGasUsed));

        // An endpoint can report any price. The bound keeps sums from overflowing.
        static UInt256 Times(UInt256 price, ulong gas) => UInt256.Min(price, ulong.MaxValue) * gas;
    }

    /// <summary>The cost of the posting that has a checkpoint, whoever has paid it.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The cost, or what L1 did not give.</returns>
    public async Task<PostingCost> ReadAsync(PostedCheckpoint posted, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(posted);
        (L1Receipt Receipt, L1Cost Cost) own =
            await ReadMinedAsync(posted.Transaction, cancellationToken).ConfigureAwait(false);
        PostingRecord? posting = Watcher?.FindPosting(posted)
            ?? await PostingRecord.FetchAsync(client, posted, cancellationToken).ConfigureAwait(false);
        ImmutableArray<ulong> numbers = [.. own.Receipt.Logs.Where(log => log.Address == rollup)
            .Select(RollupEvent.Read).OfType<RollupEvent.CheckpointProposed>().Select(static one => one.Number)];
        if (posting is null || own.Receipt.BlockHash != posted.Block.Hash || !numbers.Contains(posted.Number))
        {
            throw new L1Exception(Missing(posted.Transaction));
        }

        ImmutableArray<L1Log> ahead =
            await PostedBlobs.FindAsync(client, rollup, posted, posting.Ahead, cancellationToken).ConfigureAwait(false);

        L1Cost whole = own.Cost;
        foreach (Hash256 part in ahead.Select(static log => log.TransactionHash).Distinct())
        {
            own = await ReadMinedAsync(part, cancellationToken).ConfigureAwait(false);
            whole = whole.Add(own.Cost);
        }

        return new PostingCost(whole, numbers, posting.BlobHashes);
    }

    private static L1Failure.Unavailable Missing(Hash256 transaction) =>
        new($"L1 does not show the mined transaction {transaction}. If this lasts, name another endpoint (--l1).");

    private async Task<(L1Receipt, L1Cost)> ReadMinedAsync(Hash256 hash, CancellationToken token) =>
        await client.GetReceiptAsync(hash, token).ConfigureAwait(false) is { } receipt
        && await client.GetBlockAsync(receipt.BlockHash, token).ConfigureAwait(false) is { } block
            ? (receipt, await ReadAsync(receipt, block, token).ConfigureAwait(false))
            : throw new L1Exception(Missing(hash));
}
