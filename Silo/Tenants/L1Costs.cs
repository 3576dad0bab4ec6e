using System.Globalization;
using System.Threading.Channels;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;
using Cloud.Tenants;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Tenants;

/// <summary>Books the fees of the rollup's mined L1 transactions, in the month of their block.</summary>
internal sealed partial class L1Costs(
    ChannelReader<L1Receipt> receipts, IL1Client l1, ITenantStore store, ILogger<L1Costs> logger) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    // A sender reads a receipt again and again until its block is final.
    private readonly Queue<Hash256> _booked = [];

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        using CancellationTokenSource limit = new(StopTimeout, TimeProvider.System);
        if (await BookAllAsync(limit.Token) is { } failure)
        {
            LogUnbooked(failure);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            // L1 and the store have alarms of their own, and the receipts wait.
            Task next = await BookAllAsync(stoppingToken) is null
                ? receipts.WaitToReadAsync(stoppingToken).AsTask()
                : Task.Delay(RetryDelay, TimeProvider.System, stoppingToken);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>Why some receipts still wait; null if none does.</returns>
    private async Task<string?> BookAllAsync(CancellationToken token)
    {
        try
        {
            while (receipts.TryPeek(out L1Receipt? receipt))
            {
                if (!_booked.Contains(receipt.TransactionHash) && await BookAsync(receipt, token) is { } failure)
                {
                    return failure.ToString();
                }

                receipts.TryRead(out _);
            }

            return null;
        }
        catch (Exception exception) when (exception is TenantStoreException or OperationCanceledException)
        {
            return exception.Message;
        }
    }

    private async Task<L1Failure?> BookAsync(L1Receipt receipt, CancellationToken token)
    {
        BlobSchedule? schedule = null;
        if (!(await l1.GetBlockAsync(receipt.BlockHash, token)).TryGet(out L1Block? block, out L1Failure? failure)
            || (receipt.BlobGasUsed > 0 && !(await l1.GetBlobScheduleAsync(token)).TryGet(out schedule, out failure)))
        {
            return failure;
        }

        // Without its block a reorg has removed it, and its sender will see another receipt.
        if (block is not null)
        {
            UInt256 blobPrice = schedule?.PriceOf(block.ExcessBlobGas, block.Timestamp) ?? default;
            UInt256 wei = (receipt.EffectiveGasPrice * receipt.GasUsed) + (blobPrice * receipt.BlobGasUsed);
            DateTimeOffset minedAt = DateTimeOffset.FromUnixTimeSeconds((long)block.Timestamp);
            decimal cost = decimal.Parse(wei.ToString(), CultureInfo.InvariantCulture);
            await store.ExecuteAsync(new BookL1Cost(receipt.TransactionHash.ToString(), minedAt, cost), token);
            _booked.Enqueue(receipt.TransactionHash);
            if (_booked.Count > BookL1Cost.Remembered)
            {
                _booked.Dequeue();
            }
        }

        return null;
    }

    [LoggerMessage(LogLevel.Warning, "The last L1 fees are missing from the monthly usage: {Reason}")]
    private partial void LogUnbooked(string reason);
}
