using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Watching;

/// <summary>Answers from a watcher's log what the log has, and asks L1 for the rest. Thread-safe.</summary>
internal sealed class StoredL1Client(IL1Client l1, StoredWatcher watcher) : IL1Client
{
    public string Endpoint => l1.Endpoint;

    public void Distrust() => l1.Distrust();

    public async Task<L1Block?> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default) =>
        watcher.Find(log => log.FindBlock(hash)) is { } stored
            ? stored.Header
            : await l1.GetBlockAsync(hash, cancellationToken).ConfigureAwait(false);

    public async Task<ImmutableArray<L1Log>> GetLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default)
    {
        if (filter.Contract == watcher.Options.Rollup && watcher.Find(static log => log.Gap) is { Below: var first }
            && filter.From < first)
        {
            // The log began at a snapshot, and only L1 has what it has not filled in yet.
            LogFilter below = filter with { To = Math.Min(filter.To, first - 1) };
            ImmutableArray<L1Log> older =
                await l1.GetLogsAsync(below, cancellationToken).ConfigureAwait(false);
            return filter.To < first
                ? older
                : [.. older, .. await GetLogsAsync(filter with { From = first }, cancellationToken)
                    .ConfigureAwait(false)];
        }

        ulong next = filter.From;
        List<L1Log>? stored = watcher.Find<List<L1Log>>(log =>
        {
            if (filter.Contract != watcher.Options.Rollup || log.Place?.Position.Number is not { } newest)
            {
                return null;
            }

            List<L1Log> logs = [.. log.ReadBlocks(filter.From, filter.To).SelectMany(static block => block.Logs)];
            next = Math.Max(next, newest + 1);
            return logs;
        });
        ImmutableArray<L1Log> newer = next > filter.To
            ? []
            : await l1.GetLogsAsync(filter with { From = next }, cancellationToken).ConfigureAwait(false);
        return [.. stored ?? [], .. newer];
    }

    /// <summary>Stores what the answer shows of all its checkpoints, so that a batch is asked for once.</summary>
    public async Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default)
    {
        L1TransactionData? result =
            await l1.GetTransactionAsync(transaction, block, cancellationToken).ConfigureAwait(false);
        if (result is { } fetched)
        {
            _ = watcher.Find(log =>
            {
                IEnumerable<PostedCheckpoint> lacking = log.FindBlock(block) is { } logged
                    ? PostedCheckpoint.In(logged.Header, logged.Logs).Where(posted => log.FindPosting(posted) is null)
                    : [];
                if (PostingRecord.AllIn([fetched], lacking).ToArray() is [_, ..] postings)
                {
                    log.Add(postings);
                }

                return log;
            });
        }

        return result;
    }

    public Task<L1Block?> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetBlockAsync(block, cancellationToken);

    public Task<L1Block?> GetKeptBlockAsync(ulong number, CancellationToken cancellationToken = default) =>
        l1.GetKeptBlockAsync(number, cancellationToken);

    IReadOnlyList<EndpointStatus> IL1Client.Report(DateTimeOffset chainTime) => l1.Report(chainTime);

    public Task<ulong> GetChainIdAsync(CancellationToken cancellationToken = default) =>
        l1.GetChainIdAsync(cancellationToken);

    public Task<ulong> GetNonceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetNonceAsync(account, block, cancellationToken);

    public Task<UInt256> GetBalanceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetBalanceAsync(account, block, cancellationToken);

    public Task<Hash256> GetStorageAsync(
        Address account, UInt256 slot, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetStorageAsync(account, slot, block, cancellationToken);

    public Task<Bytes> GetCodeAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetCodeAsync(account, block, cancellationToken);

    public Task<CallOutcome> CallAsync(
        L1Call call, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.CallAsync(call, block, cancellationToken);

    public Task<ulong> EstimateGasAsync(L1Call call, CancellationToken cancellationToken = default) =>
        l1.EstimateGasAsync(call, cancellationToken);

    public Task<UInt256> GetPriorityFeeAsync(CancellationToken cancellationToken = default) =>
        l1.GetPriorityFeeAsync(cancellationToken);

    public Task<UInt256> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default) =>
        l1.GetBlobBaseFeeAsync(cancellationToken);

    public Task<SendOutcome> SendAsync(
        ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default) =>
        l1.SendAsync(raw, cancellationToken);

    public Task SendToOthersAsync(IReadOnlyList<Bytes> raws, CancellationToken cancellationToken = default) =>
        l1.SendToOthersAsync(raws, cancellationToken);

    public Task<L1Receipt?> GetReceiptAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        l1.GetReceiptAsync(transaction, cancellationToken);

    public Task<ImmutableArray<L1Log>?> GetLogsAsync(
        L1Block block, Address contract, CancellationToken cancellationToken = default) =>
        l1.GetLogsAsync(block, contract, cancellationToken);

    public Task<ImmutableArray<L1Log>> GetOthersLogsAsync(
        LogFilter filter, Hash256 topic, CancellationToken cancellationToken = default) =>
        l1.GetOthersLogsAsync(filter, topic, cancellationToken);

    public async Task<L1Logs> GetFirstLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default) =>
        new(filter.To, await GetLogsAsync(filter, cancellationToken).ConfigureAwait(false));

    public Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        l1.GetTransactionAsync(transaction, cancellationToken);

    public Task<BlobSchedule> GetBlobScheduleAsync(CancellationToken cancellationToken = default) =>
        l1.GetBlobScheduleAsync(cancellationToken);
}
