using Cloud.Protocol.Messages;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Work;
using Cloud.Silo.Admission;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Gives the chunks of the chain to <see cref="EarlyProofs"/>, in the process that publishes.</summary>
internal sealed partial class EarlyProofsService(
    ReplicaNode replica, ProofQueue queue, Func<bool> isPublisher, TimeProvider time, ILogger<EarlyProofsService> logger)
    : BackgroundService
{
    // Right after a chunk its committee signs and the next one begins: users wait for those.
    private static readonly TimeSpan Handover = TimeSpan.FromMilliseconds(100);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Who reads too slowly loses the subscription, and begins again with the next slot.
        while (!stoppingToken.IsCancellationRequested && replica.Events.Subscribe(null, ReplicaEvents.WholeTurns, static happened => happened is ReplicaEvent.ChunkExecuted) is Subscribing.Subscribed { Subscription: var subscription })
        {
            using (subscription)
            {
                await FollowAsync(subscription, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private async Task FollowAsync(EventSubscription subscription, CancellationToken stoppingToken)
    {
        using EarlyProofs proofs = new();
        try
        {
            await foreach (ReplicaEvent happened in subscription.Reader.ReadAllAsync(stoppingToken).ConfigureAwait(false))
            {
                if (happened is ReplicaEvent.ChunkExecuted { Block: { Proposal.Header: { } header } block } && isPublisher())
                {
                    TimeSpan wait = happened.At + Handover - time.GetUtcNow();
                    await Task.Delay(wait > TimeSpan.Zero && wait <= Handover ? wait : TimeSpan.Zero, time, stoppingToken).ConfigureAwait(false);
                    queue.Add(happened.At, await BackgroundWork
                        .RunAsync(() => proofs.Add(DataOf(header, block)), stoppingToken).ConfigureAwait(false));
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            LogFailed(exception);
        }
    }

    private static ChunkData DataOf(ChunkHeader header, ExecutedBlock block) => new(header, [.. block.Transactions.Select(static transaction => transaction.Raw)]);

    [LoggerMessage(1, LogLevel.Warning, "Blobs are not proven ahead; it starts again")]
    private partial void LogFailed(Exception exception);
}
