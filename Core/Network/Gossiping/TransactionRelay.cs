using System.Collections.Immutable;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Pool;
using Cloud.Network.Links;
using Cloud.Protocol.Validation;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;

namespace Cloud.Network.Gossiping;

/// <summary>Floods transactions with their terms. A node relays only what its mempool has. Thread-safe.</summary>
internal sealed class TransactionRelay(PeerRouter router, ILocal<IImportingReplica> replica, DutyScope scope)
    : IFeedSender
{
    private const int MaxSeen = 100_000;

    // Transactions of one link that may wait for the replica. Those of all followers fill half of its inbox.
    private const int FollowerInFlight = 128;
    private const int MemberInFlight = 2048;

    // A transaction counts once more for so many bytes, which makes those limits 256 KiB and 4 MiB.
    private const int BytesPerPlace = 2048;

    // Relays after which a transaction that the mempool had before goes no further. On links that are slower than
    // the memory below, each pending one would circle for ever, and keep those links slow.
    private const ulong MaxHops = 3;

    // An anchored transaction can overtake the flashblock that it names.
    private static readonly TimeSpan AnchorWait = TimeSpan.FromMilliseconds(250);

    // One is remembered for up to twice this time. Its origin's rebroadcast comes later, and must get through.
    private static readonly TimeSpan Generation = TimeSpan.FromSeconds(1);

    // Nodes can disagree about validity around a fork.
    private static readonly Validity.Rejected Invalid = new(RejectReason.Undecodable, PeerPenalty.HighTolerance);

    private readonly Lock _gate = new();
    private HashSet<Hash256> _seen = [];
    private HashSet<Hash256> _seenBefore = [];
    private long _rotatedAt = scope.Time.GetTimestamp();

    /// <summary>Sends transactions that were submitted here.</summary>
    public void Publish(FeedTopic topic, params ImmutableArray<byte[]> messages)
    {
        _ = Unseen([.. messages]);
        Send(router.Audience, messages, null);
    }

    /// <summary>Submits a peer's transactions in order. The link waits only while too many are not durable.</summary>
    internal async ValueTask ReceiveAsync(PeerSession peer, ImmutableArray<byte[]> messages, ulong hops)
    {
        if (!peer.TryCharge(messages.Length / PeerBudget.TransactionsPerMessage))
        {
            return;
        }

        int limit = peer.IsTrusted ? MemberInFlight : FollowerInFlight;
        foreach (byte[][] part in messages.Chunk(limit / 2).TakeWhile(_ => !peer.IsClosed))
        {
            if (Unseen(part) is not [_, ..] fresh)
            {
                continue;
            }

            Task done =
                scope.Runner.RunAsync(DutyKind.Import, null, () => SubmitAsync(peer, fresh, hops, mayWait: true));

            // The other silos' frames come concurrently, and their own links have paced them.
            if (!peer.IsSilos)
            {
                Queue<(Task Done, int Weight)> open = peer.Submissions;
                open.Enqueue((done, fresh.Sum(static message => 1 + (message.Length / BytesPerPlace))));
                while (open.TryPeek(out (Task Done, int) oldest)
                    && (oldest.Done.IsCompleted || open.Sum(static one => one.Weight) > limit / 2))
                {
                    await open.Dequeue().Done;
                }
            }
        }
    }

    /// <summary>Keeps transactions with conditions from followers that have dialed: they could strip them.</summary>
    private static void Send(
        IReadOnlyList<PeerSession> audience,
        IReadOnlyList<byte[]> messages,
        PeerSession? source,
        params ImmutableArray<ulong> numbers)
    {
        if (!messages.Any(AnchoredTransaction.HasConditions))
        {
            PeerRouter.Send(audience, FrameKind.Transactions, messages, source, numbers);
            return;
        }

        ILookup<bool, PeerSession> byTrust = audience.ToLookup(static peer => peer.IsTrusted);
        IEnumerable<byte[]> plain = messages.Where(static one => !AnchoredTransaction.HasConditions(one));
        PeerRouter.Send([.. byTrust[true]], FrameKind.Transactions, messages, source, numbers);
        PeerRouter.Send([.. byTrust[false]], FrameKind.Transactions, plain, source, numbers);
    }

    private async Task SubmitAsync(PeerSession peer, List<byte[]> messages, ulong hops, bool mayWait)
    {
        TermsOrigin origin = peer.IsTrusted ? TermsOrigin.Trusted : TermsOrigin.Stranger;
        SubmitOutcome[] outcomes = await Task.WhenAll(messages.Select(AnchoredTransaction.Decode)
            .Select(decoded => replica.Node.TransactionArrivedAsync(decoded.Raw, decoded.Terms, origin)));
        List<byte[]> relayed = [];
        List<byte[]> early = [];
        foreach ((byte[] message, SubmitOutcome outcome) in messages.Zip(outcomes))
        {
            switch (outcome)
            {
                case SubmitOutcome.Accepted:
                case SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown }
                    when hops < MaxHops && IsPooled(message):
                    relayed.Add(message);
                    break;
                case SubmitOutcome.Refused { Reason: PoolRefusal.Invalid }:
                    peer.Penalize(Invalid);
                    break;
                case SubmitOutcome.AnchorUnknown when mayWait:
                    early.Add(message);
                    break;
                default:
                    break;
            }
        }

        // A repeated one goes to everybody, because some link of its origin may not have delivered it.
        bool isFirstCopy = hops == 0 && Array.TrueForAll(outcomes, static one => one is SubmitOutcome.Accepted);
        IReadOnlyList<PeerSession> audience = isFirstCopy ? router.AudienceBeyond(peer) : router.Audience;
        Send(audience, relayed, peer, Math.Min(hops, MaxHops) + 1);
        if (early.Count > 0)
        {
            await scope.DelayAsync(AnchorWait);
            await SubmitAsync(peer, early, hops, mayWait: false);
        }
    }

    /// <summary>Terms are not signed. By changing them, anybody could make any number of messages.</summary>
    /// <remarks>A plain copy passes an anchor, which may be a stranger's that the next node refuses.</remarks>
    private bool IsPooled(byte[] message) => AnchoredTransaction.Decode(message) is var (raw, terms)
        && replica.Node.Pool.TermsOf(Keccak256.Hash(raw.Span)) is { } pooled
        && (pooled == terms || (terms.IsEmpty && pooled.Conditions is null));

    private List<byte[]> Unseen(byte[][] messages)
    {
        Hash256[] hashes = [.. messages.Select(static message => Keccak256.Hash(message))];
        lock (_gate)
        {
            TimeSpan age = scope.Time.GetElapsedTime(_rotatedAt);
            if (age >= Generation || _seen.Count >= MaxSeen)
            {
                (_seenBefore, _seen, _rotatedAt) = (age < Generation * 2 ? _seen : [], [], scope.Time.GetTimestamp());
            }

            return [.. messages.Where((_, i) => !_seenBefore.Contains(hashes[i]) && _seen.Add(hashes[i]))];
        }
    }
}
