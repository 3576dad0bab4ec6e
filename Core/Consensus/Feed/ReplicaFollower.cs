using Cloud.Consensus.Attesting;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Replica.Events;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Feed;

/// <summary>Passes on what the silo's replica tells: own transactions, evidence, flashblocks to attest, tips.</summary>
internal sealed class ReplicaFollower(
    Residents residents,
    AgreementPulse pulse,
    Func<FlashblockAttester> newAttester,
    IGossip gossip,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    IArchive archive,
    ISlasher slasher,
    DutyScope scope,
    IBatchDuties? batches = null)
{
    private long _newestTransaction;

    /// <summary>When a chunk with a user's transaction was executed here last; null for never since the start.</summary>
    internal DateTimeOffset? NewestTransactionAt => Interlocked.Read(ref _newestTransaction) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        long? after = null;
        while (true)
        {
            switch (replica.Node.Events.Subscribe(
                after, options.MaxWaitingEvents, static happened => happened is not ReplicaEvent.StatusChanged))
            {
                case Subscribing.Subscribed { Subscription: { } subscription }:
                    if (after is null)
                    {
                        gossip.OfferPoolAgain();
                    }

                    // A burst can tell more than may wait. What was missed is still kept, and read from there on.
                    after = await FollowAsync(subscription, after ?? replica.Node.Events.Newest, cancellationToken);
                    break;
                case Subscribing.TooOld gone:
                    gossip.OfferPoolAgain();
                    after = gone.Oldest;
                    break;
                case Subscribing.Closed:
                    // The host stops when its replica has, and says why.
                    await DutyLoop.IdleAsync(cancellationToken);
                    break;
                default:
                    await Task.Delay(options.ResendAfter, scope.Time, cancellationToken);
                    break;
            }
        }
    }

    private void Offer(ReplicaEvent.TransactionAccepted accepted)
    {
        TransactionRoute route = batches?.OnAccepted(accepted.Sender) ?? TransactionRoute.All;
        if (accepted.IsOwn)
        {
            gossip.Offer(accepted, route);
        }
    }

    private async Task<long> FollowAsync(EventSubscription subscription, long after, CancellationToken cancellationToken)
    {
        using (subscription)
        {
            FlashblockAttester attester = newAttester();
            while (await subscription.Reader.WaitToReadAsync(cancellationToken))
            {
                bool hasMoved = false;
                bool hasBegun = false;
                bool hasReturned = false;
                while (subscription.Reader.TryRead(out ReplicaEvent? happened))
                {
                    after = happened.Sequence;
                    switch (happened)
                    {
                        case ReplicaEvent.TransactionAccepted accepted:
                            Offer(accepted);
                            break;
                        case ReplicaEvent.ChunkExecuted { Block.Transactions: var executed } when executed.Any(transaction => transaction.Deposit is null):
                            Interlocked.Exchange(ref _newestTransaction, scope.Now.UtcTicks);
                            break;
                        case ReplicaEvent.FlashblockShown shown:
                            attester.Take(shown.Flashblock.Payload, shown.Pending);
                            hasBegun |= shown.Flashblock.Payload is { Chunk: 0, Index: 0 };
                            break;
                        case ReplicaEvent.FlashblockCertified certified:
                            attester.Take(certified.Certificate);
                            break;
                        case ReplicaEvent.EvidenceFound found:
                            slasher.Report(found.Evidence);
                            break;
                        case ReplicaEvent.TipMoved:
                            hasMoved = true;
                            break;
                        case ReplicaEvent.FlashblocksWithdrawn or ReplicaEvent.Pruned:
                            hasReturned = true;
                            break;
                        default:
                            break;
                    }
                }

                if (hasReturned)
                {
                    gossip.OfferPoolAgain();
                }

                if (hasMoved || hasBegun)
                {
                    pulse.Wake();
                }

                TimeSpan pause = gossip.Flush();
                residents.OnAvailable();
                if (hasMoved)
                {
                    scope.Runner.Start(DutyKind.Notify, null, () => archive.Report(replica.Node.View.Tips));
                }

                await Task.Delay(pause, scope.Time, cancellationToken);
            }
        }

        return after;
    }
}
