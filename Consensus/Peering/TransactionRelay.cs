using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Execution.Pool;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Peering;

/// <summary>Floods transactions with their anchors. A node relays only what its mempool has. Thread-safe.</summary>
internal sealed class TransactionRelay(PeerRouter router, LocalReplica replica, DutyRunner duties, TimeProvider time)
    : IFeedSender
{
    private const int MaxSeen = 100_000;

    // One is remembered for up to twice this time. Its origin's rebroadcast comes later, and must get through.
    private static readonly TimeSpan Generation = TimeSpan.FromSeconds(1);

    // Nodes can disagree about validity around a fork.
    private static readonly Validity.Rejected Invalid = new(RejectReason.Undecodable, PeerPenalty.HighTolerance);

    private readonly Lock _gate = new();
    private HashSet<Hash256> _seen = [];
    private HashSet<Hash256> _seenBefore = [];
    private long _rotatedAt = time.GetTimestamp();

    /// <summary>Sends transactions that were submitted here.</summary>
    public void Publish(FeedTopic topic, params ImmutableArray<byte[]> messages)
    {
        _ = Unseen(messages);
        router.Broadcast(FrameKind.Transactions, messages);
    }

    /// <summary>They are in the mempool, in this order, when this returns. The link waits for no fsync.</summary>
    internal void Receive(PeerSession peer, ImmutableArray<byte[]> messages)
    {
        List<byte[]> fresh = Unseen(messages);
        if (fresh.Count > 0 && peer.TryCharge(fresh.Count / PeerBudget.TransactionsPerMessage))
        {
            duties.Start(DutyKind.Import, null, () => SubmitAsync(peer, fresh));
        }
    }

    private async Task SubmitAsync(PeerSession peer, List<byte[]> messages)
    {
        SubmitOutcome[] outcomes = await Task.WhenAll(messages.Select(AnchoredTransaction.Decode)
            .Select(decoded => replica.Node.TransactionArrivedAsync(decoded.Raw, decoded.Anchor)));
        router.Broadcast(
            FrameKind.Transactions,
            messages.Where((message, i) => outcomes[i] is SubmitOutcome.Accepted
                || (outcomes[i] is SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown } && IsPooled(message))),
            peer);
        if (outcomes.Any(static outcome => outcome is SubmitOutcome.Refused { Reason: PoolRefusal.Invalid }))
        {
            peer.Penalize(Invalid);
        }
    }

    /// <summary>An anchor is not signed. By changing it, anybody could make any number of messages.</summary>
    private bool IsPooled(byte[] message) => AnchoredTransaction.Decode(message) is var (raw, anchor)
        && replica.Node.Pool.AnchorOf(Keccak256.Hash(raw.Span)) == anchor;

    private List<byte[]> Unseen(ImmutableArray<byte[]> messages)
    {
        Hash256[] hashes = [.. messages.Select(static message => Keccak256.Hash(message))];
        lock (_gate)
        {
            TimeSpan age = time.GetElapsedTime(_rotatedAt);
            if (age >= Generation || _seen.Count >= MaxSeen)
            {
                (_seenBefore, _seen, _rotatedAt) = (age < Generation * 2 ? _seen : [], [], time.GetTimestamp());
            }

            return [.. messages.Where((_, i) => !_seenBefore.Contains(hashes[i]) && _seen.Add(hashes[i]))];
        }
    }
}
