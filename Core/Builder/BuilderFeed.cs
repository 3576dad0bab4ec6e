using System.Threading.Channels;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Ordering;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Builder;

/// <summary>Sends the builder each transaction that this node accepts, and again while it is pending.</summary>
/// <remarks>One with conditions or an anchor stays here: a builder could run it where its sender forbids.</remarks>
internal sealed partial class BuilderFeed(
    ExternalBuilder builder,
    EngineClient engine,
    BuilderStream stream,
    ReplicaNode replica,
    ILogger<BuilderFeed> logger) : IDutyService
{
    private const int MaxBatch = 500;
    private const int MaxBatchBytes = 1 << 20;

    private static readonly TimeSpan Again = TimeSpan.FromSeconds(1);

    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Reading("builder-feed", SendNewAsync),
        DutyLoop.Every("builder-resend", Again, TimeProvider.System, SendPendingAsync) with { WaitsFirst = true },
    ];

    private async Task SendNewAsync(CancellationToken token)
    {
        // A subscription ends if a slow builder lets it fill. The pending ones are sent again anyway.
        Subscribing subscribing = replica.Events.Subscribe(
            null, 4096, static news => news is ReplicaEvent.TransactionAccepted { Conditions: null, Anchor: null });
        if (subscribing is Subscribing.Subscribed subscribed)
        {
            using EventSubscription subscription = subscribed.Subscription;
            while (await subscription.Reader.WaitToReadAsync(token))
            {
                await SendAsync(TakeBatch(subscription.Reader), token);
            }
        }
    }

    private Task SendPendingAsync(CancellationToken token)
    {
        IEnumerable<Bytes> pending =
            from one in replica.Pool.Unranked(_ => Again, MaxBatch, MaxBatchBytes)
            where replica.Pool.TermsOf(one.Transaction.Hash) is { IsEmpty: true }
            select one.Transaction.Raw;
        return SendAsync([.. pending], token);
    }

    private static List<Bytes> TakeBatch(ChannelReader<ReplicaEvent> events)
    {
        List<Bytes> batch = [];
        for (int bytes = 0; batch.Count < MaxBatch && bytes < MaxBatchBytes && events.TryRead(out ReplicaEvent? news);)
        {
            batch.Add(((ReplicaEvent.TransactionAccepted)news).Transaction.Raw);
            bytes += batch[^1].Length;
        }

        return batch;
    }

    private async Task SendAsync(List<Bytes> batch, CancellationToken token)
    {
        try
        {
            if (batch.Count > 0 && builder.Mode != BuilderMode.Disabled && stream.Outage is null)
            {
                await engine.SendAsync(batch, token);
            }
        }
        catch (Exception exception) when (EngineClient.Blame(exception) is var fault)
        {
            LogNotSent(fault.Detail);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "The builder rejected transactions: {Detail}")]
    private partial void LogNotSent(string detail);
}
