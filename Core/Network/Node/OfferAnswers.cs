using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Batches;
using Microsoft.Extensions.Logging;

namespace Cloud.Network.Node;

/// <summary>Puts another installation's batch or list before the members here, and sends their receipts.</summary>
/// <remarks>Thread-safe. A node without members stores it too, for the peers behind it.</remarks>
internal sealed partial class OfferAnswers(
    FeedReceiver receiver,
    Residents residents,
    IValidatorKeys keys,
    ICommittees committees,
    Gossip gossip,
    GossipPool pool,
    Requests requests,
    DutyScope scope)
{
    /// <summary>An offer comes once, so this node asks again in the producer's place.</summary>
    internal Task AnswerAsync(GossipKey position, BatchOffer offer, PeerSession? source)
    {
        bool isRelayed = false;
        RetryPolicy policy = new(DateTimeOffset.FromUnixTimeMilliseconds((long)offer.Batch.Header.Expiry));
        return scope.Runner.RetryAsync(
            DutyKind.Batch,
            position.Slot,
            policy with { RetriesExceptions = true },
            async attempt => (attempt > 1 && !pool.IsAwaited(position)) || await TryStoreAsync(),
            scope.Stopped);

        async Task<bool> TryStoreAsync()
        {
            if (await receiver.StoreBatchAsync(offer.Proposal, offer.Batch) is { } refusal)
            {
                return IsFinal(position, refusal);
            }

            if (!isRelayed)
            {
                isRelayed = true;
                gossip.Relay(offer, source);
            }

            return await TryAsync(position, offer);
        }
    }

    /// <returns>False if asking again can help.</returns>
    private async Task<bool> TryAsync(GossipKey position, BatchOffer offer)
    {
        return await committees.OfSlot(position.Slot) is { } committee && Array.TrueForAll(
            await Task.WhenAll(committee.Members.Where(IsDue).Select(member => TryAsync(position, offer, member))),
            static isDone => isDone);

        bool IsDue(Address member) => keys.Find(member) is not null
            && !pool.Has(position with { Topic = GossipTopic.BatchReceipt, Signer = member });
    }

    private async Task<bool> TryAsync(GossipKey position, BatchOffer offer, Address member)
    {
        // Every silo of a cluster gets the offer, and answers for the members that it runs.
        if (!residents.Validators.TryGetValue(member, out IValidator? validator)
            || await requests.Ask(validator.RequestBatchSignature(offer.Proposal)) is not { } answer)
        {
            return false;
        }

        if (answer.Refusal is { } refusal)
        {
            return IsFinal(position, refusal);
        }

        Hash256 hash = offer.Batch.Header.Hash;
        return await gossip.PublishAsync([new BatchReceipt(position, hash, answer.Signature, answer.Share)]);
    }

    /// <summary>A refusal does not travel, so it is logged here.</summary>
    private bool IsFinal(GossipKey position, BatchRefusal refusal)
    {
        LogLevel level = refusal.MayRetry ? LogLevel.Debug : LogLevel.Information;
        LogRefused(scope.Logger, level, position.Producer, refusal.Fault, refusal.Detail);
        return !refusal.MayRetry;
    }

    [LoggerMessage(EventId = 43, Message = "Rejected a batch or list of {Producer}: {Fault}, {Detail}")]
    private static partial void LogRefused(
        ILogger logger, LogLevel level, Address producer, BatchFault fault, string detail);
}
