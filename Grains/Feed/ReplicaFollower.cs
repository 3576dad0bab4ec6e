using Cloud.Grains.Attesting;
using Cloud.Grains.Duties;
using Cloud.Grains.Faults;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Archives;
using Cloud.Grains.Validators;
using Cloud.Replica.Chain;
using Cloud.Replica.Events;

namespace Cloud.Grains.Feed;

/// <summary>Passes on what the silo's replica tells: own transactions, evidence, flashblocks to attest, tips.</summary>
internal sealed class ReplicaFollower(SiloContext silo, Residents residents, TransactionGossip gossip)
{
    private long _newestTransaction;

    /// <summary>When a chunk with a user's transaction was executed here last; null for never since the start.</summary>
    internal DateTimeOffset? NewestTransactionAt => Interlocked.Read(ref _newestTransaction) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        long? after = null;
        while (true)
        {
            switch (silo.Replica.Events.Subscribe(after, silo.Options.MaxWaitingEvents, static happened => happened is not ReplicaEvent.StatusChanged))
            {
                case Subscribing.Subscribed { Subscription: { } subscription }:
                    if (after is null)
                    {
                        gossip.SendAllAgain();
                    }

                    // A burst can tell more than may wait. What was missed is still kept, and read from there on.
                    after = await FollowAsync(subscription, after ?? silo.Replica.Events.Newest, cancellationToken);
                    if (subscription.End == EventEnd.Closed)
                    {
                        return;
                    }

                    break;
                case Subscribing.TooOld gone:
                    gossip.SendAllAgain();
                    after = gone.Oldest;
                    break;
                case Subscribing.Closed:
                    return;
                default:
                    await Task.Delay(silo.Options.ResendAfter, silo.Time, cancellationToken);
                    break;
            }
        }
    }

    private async Task<long> FollowAsync(EventSubscription subscription, long after, CancellationToken cancellationToken)
    {
        using (subscription)
        {
            FlashblockAttester attester = new(silo, residents);
            while (await subscription.Reader.WaitToReadAsync(cancellationToken))
            {
                bool hasMoved = false;
                bool hasReturned = false;
                while (subscription.Reader.TryRead(out ReplicaEvent? happened))
                {
                    after = happened.Sequence;
                    switch (happened)
                    {
                        case ReplicaEvent.TransactionAccepted accepted:
                            gossip.Add(accepted);
                            break;
                        case ReplicaEvent.ChunkExecuted { Block.Transactions: var executed } when executed.Any(transaction => transaction.Deposit is null):
                            Interlocked.Exchange(ref _newestTransaction, silo.Now.UtcTicks);
                            break;
                        case ReplicaEvent.FlashblockShown shown:
                            attester.Take(shown.Flashblock.Payload, shown.Pending);
                            break;
                        case ReplicaEvent.FlashblockCertified certified:
                            attester.Take(certified.Certificate);
                            break;
                        case ReplicaEvent.EvidenceFound found:
                            silo.Grains.Report(found.Evidence, silo.Duties, silo.Logger);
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
                    gossip.SendAllAgain();
                }

                TimeSpan pause = gossip.Flush();
                residents.OnAvailable();
                if (hasMoved)
                {
                    silo.Duties.Start(
                        DutyKind.Notify,
                        null,
                        () => silo.Grains.Archive().Report(silo.Name, ViewOf(silo.Replica.View.Tips)));
                }

                await Task.Delay(pause, silo.Time, cancellationToken);
            }
        }

        return after;
    }

    private static TipsView ViewOf(TipSet tips) => new(ViewOf(tips.Proposed), ViewOf(tips.Attested), ViewOf(tips.Checkpointed), ViewOf(tips.Proven), ViewOf(tips.Finalized));

    private static TipView ViewOf(BlockId block) => new(block.Number, block.Hash);
}
