using Cloud.Duties;
using Cloud.L1.Blobs;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;
using Cloud.Silo.Admission;

namespace Cloud.Silo.Rollups;

/// <summary>Gives the chunks of the chain to <see cref="EarlyProofs"/>, in the process that publishes.</summary>
internal sealed class EarlyProofsService(
    ReplicaNode replica, ProofQueue queue, Func<bool> isPublisher, TimeProvider time)
    : IDutyService
{
    // Right after a chunk its committee signs and the next one begins: users wait for those.
    private static readonly TimeSpan Handover = TimeSpan.FromMilliseconds(100);

    /// <remarks>A reader that is too slow loses its subscription, and begins again with the next slot.</remarks>
    public IEnumerable<DutyLoop> Loops() => [DutyLoop.Reading("prove-blobs", FollowAsync)];

    private async Task FollowAsync(CancellationToken stoppingToken)
    {
        if (replica.Events.Subscribe(null, ReplicaEvents.WholeTurns, static news => news is ReplicaEvent.ChunkExecuted)
            is not Subscribing.Subscribed subscribed)
        {
            return;
        }

        using EventSubscription subscription = subscribed.Subscription;
        using EarlyProofs proofs = new();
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

    private static ChunkData DataOf(ChunkHeader header, ExecutedBlock block) => new(header, [.. block.Transactions.Select(static transaction => transaction.Raw)]);
}
