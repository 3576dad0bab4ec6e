using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>Decides what a key that pays on L1 does next: a pure function of what it remembers and of what L1 looks like, called at each new head and after a restart.</summary>
/// <remarks>
/// The order of steps makes every crash harmless: store the intent, sign, store the hash, send, store that it was sent. An attempt without a hash was never sent; one with a hash may have been, and
/// is looked for on L1 before anything is decided.
/// </remarks>
public static class PublicationLane
{
    /// <summary>Blocks after which blobs count as outbid. The first may have been built before they arrived.</summary>
    private const ulong OutbidBlocks = 2;

    /// <summary>Blocks after which a bid is replaced anyway: a pool announces a transaction only once.</summary>
    private const ulong StuckBlocks = 8;

    /// <summary>Blocks for which a pool may have no room for a transaction before the operator is told.</summary>
    private const ulong NoRoomBlocks = 8;

    /// <summary>Decides.</summary>
    /// <param name="state">What the lane remembers.</param>
    /// <param name="view">What L1 looks like.</param>
    /// <param name="policy">How much to pay and how long to wait.</param>
    /// <returns>The new state and what to do.</returns>
    public static LaneDecision Decide(LaneState state, LaneView view, PublishingPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(policy);
        Decider decider = new(state, view, policy);
        for (int i = 0; i < state.Items.Length; i++)
        {
            decider.Continue(state.Items[i], isLast: i == state.Items.Length - 1);
        }

        decider.Begin();
        return new LaneDecision(state with { Items = [.. decider.Items] }, [.. decider.Actions]);
    }

    /// <summary>Remembers the hash of a signed attempt. To be stored before it is sent.</summary>
    /// <param name="state">What the lane remembers.</param>
    /// <param name="nonce">The item.</param>
    /// <param name="hash">Hash of its newest attempt.</param>
    /// <param name="signature">The key's signature of it.</param>
    /// <param name="data">Its calldata.</param>
    /// <returns>The new state.</returns>
    public static LaneState Signed(LaneState state, ulong nonce, Hash256 hash, Signature signature = default, Bytes data = default) =>
        Change(state, nonce, attempt => attempt with { Hash = hash, Signature = signature, Data = data });

    /// <summary>Remembers what a pool said to an attempt.</summary>
    /// <param name="state">What the lane remembers.</param>
    /// <param name="nonce">The item.</param>
    /// <param name="hash">The attempt that was sent.</param>
    /// <param name="head">Height of L1.</param>
    /// <param name="outcome">What the pool said.</param>
    /// <returns>The new state, and what a person should know.</returns>
    public static (LaneState State, LaneAlarm? Alarm) Sent(LaneState state, ulong nonce, Hash256 hash, ulong head, SendOutcome outcome)
    {
        ArgumentNullException.ThrowIfNull(state);
        LaneItem? item = state.Items.FirstOrDefault(item => item.Nonce == nonce);
        if (item is null || item.Last.Hash != hash)
        {
            return (state, null);
        }

        return outcome switch
        {
            SendOutcome.Accepted or SendOutcome.AlreadyKnown or SendOutcome.NonceTooLow => (Change(state, nonce, a => a with { SentAt = head, IsUnderpriced = false }), null),
            SendOutcome.ReplacementUnderpriced or SendOutcome.Underpriced => (Change(state, nonce, a => a with { IsUnderpriced = true }), null),
            SendOutcome.WrongKind => (state, new LaneAlarm.WrongKind(state.Publisher)),
            SendOutcome.InsufficientFunds => (state, new LaneAlarm.Unfunded(state.Publisher, default, MaxCost(item.Job, item.Last.Fees))),
            SendOutcome.Refused refused => (state, new LaneAlarm.Refused(item.Job.Slot, refused.Reason)),
            SendOutcome.PoolFull or SendOutcome.NonceGap when head >= item.Last.DecidedAt + NoRoomBlocks =>
                (state, new LaneAlarm.Refused(item.Job.Slot, outcome is SendOutcome.PoolFull
                    ? "the mempool has no room for more of this key"
                    : $"the mempool lacks a nonce of this key below {nonce}")),
            _ => (state, null),
        };
    }

    /// <summary>Wei that an attempt can cost at most.</summary>
    internal static UInt256 MaxCost(PublicationJob job, in FeeBid fees) =>
        job.Value + (fees.FeeCap * job.GasLimit) + (fees.BlobFeeCap * (BlobSidecar.GasPerBlob * (ulong)job.Blobs));

    /// <summary>Wei that the items which are not mined can cost at most.</summary>
    private static UInt256 Committed(IEnumerable<LaneItem> items) => items.Where(static item => item.Inclusion is null)
        .Aggregate(default(UInt256), static (sum, item) => sum + MaxCost(item.Job, item.HighestFees));

    private static LaneState Change(LaneState state, ulong nonce, Func<LaneAttempt, LaneAttempt> change)
    {
        int index = state.Items.ToList().FindIndex(item => item.Nonce == nonce);
        if (index < 0)
        {
            return state;
        }

        LaneItem item = state.Items[index];
        return state with { Items = state.Items.SetItem(index, item with { Attempts = item.Attempts.SetItem(item.Attempts.Length - 1, change(item.Last)) }) };
    }

    private sealed class Decider(LaneState state, LaneView view, PublishingPolicy policy)
    {
        /// <summary>Publications that had an item before this decision: one that just ended still waits in the view.</summary>
        private readonly HashSet<Hash256> _begun = [];

        public List<LaneItem> Items { get; } = [];

        public List<LaneAction> Actions { get; } = [];

        /// <summary>Goes on with an item that was begun.</summary>
        public void Continue(LaneItem item, bool isLast)
        {
            if (FindInclusion(item) is var (attempt, inclusion))
            {
                Included(item, attempt, inclusion);
                return;
            }

            _begun.Add(item.Job.Checkpoint);

            if (item.Inclusion is not null)
            {
                item = item with { Inclusion = null };
                Report(new PublicationOutcome.Removed(item.Job));
            }

            if (item.Nonce < view.Nonce || IsStranded(item))
            {
                NonceUsed(item);
                return;
            }

            item = item with { LostAt = null };
            if (item.Last.IsCancel || !IsMoot(item.Job))
            {
                Retry(item);
            }
            else
            {
                Withdraw(item, isLast);
            }
        }

        /// <summary>Begins publications that wait, as far as there is room and money.</summary>
        public void Begin()
        {
            int inFlight = Items.Count(item => item.Inclusion is null);
            UInt256 committed = Committed(Items);
            foreach (PublicationJob job in view.Waiting)
            {
                if (!_begun.Add(job.Checkpoint))
                {
                    continue;
                }

                if (IsMoot(job))
                {
                    Report(view.Posted.Contains(job.Checkpoint) ? new PublicationOutcome.PostedElsewhere(job) : new PublicationOutcome.Expired(job));
                    continue;
                }

                if (inFlight >= policy.MaxInFlight || Items.Exists(IsStranded))
                {
                    continue;
                }

                FeeBid first = policy.Unforced(job).For(job, view.Market).Suggest(view.Market);
                FeeBid fees = WithRoom(job, first, committed);
                if (!fees.Covers(view.Market, policy.MinTip))
                {
                    Actions.Add(new LaneAction.Alarm(new LaneAlarm.FeeCeiling(job.Slot, view.Market)));
                    continue;
                }

                committed += MaxCost(job, fees);
                if (committed > view.Balance)
                {
                    Actions.Add(new LaneAction.Alarm(new LaneAlarm.Unfunded(state.Publisher, view.Balance, committed)));
                    break;
                }

                ulong nonce = Items.Count == 0 ? view.Nonce : Math.Max(view.Nonce, Items[^1].Nonce + 1);
                Items.Add(new LaneItem(nonce, job, [new LaneAttempt(fees, IsCancel: false, view.Head.Number)]));
                Actions.Add(new LaneAction.Sign(nonce));
                inFlight++;
            }
        }

        private (LaneAttempt Attempt, Inclusion Inclusion)? FindInclusion(LaneItem item)
        {
            foreach (LaneAttempt attempt in item.Attempts)
            {
                if (attempt.Hash is { } hash && view.Included.TryGetValue(hash, out Inclusion? inclusion))
                {
                    return (attempt, inclusion);
                }
            }

            return null;
        }

        private void Included(LaneItem item, LaneAttempt attempt, Inclusion inclusion)
        {
            if (!inclusion.Succeeded && !attempt.IsCancel && (!IsMoot(item.Job) || IsFollowed(item)))
            {
                Refused(item, inclusion);
                return;
            }

            _begun.Add(item.Job.Checkpoint);
            if (inclusion.BlockNumber <= view.FinalizedNumber)
            {
                Report(attempt.IsCancel ? new PublicationOutcome.Expired(item.Job)
                    : inclusion.Succeeded ? new PublicationOutcome.Landed(item.Job, inclusion)
                    : new PublicationOutcome.Expired(item.Job, inclusion));
                return;
            }

            if (item.Inclusion != inclusion && !attempt.IsCancel)
            {
                Report(new PublicationOutcome.Mined(item.Job, inclusion));
            }

            Items.Add(item with { Inclusion = inclusion, LostAt = null });
        }

        /// <summary>The contract refused it when it was mined, and may take it later: another nonce is used for it. The item is kept while a reorg could give its own nonce back, and while no other tells of the end.</summary>
        private void Refused(LaneItem item, Inclusion inclusion)
        {
            if (item.Inclusion != inclusion)
            {
                Report(new PublicationOutcome.Refused(item.Job, inclusion));
            }

            if (inclusion.BlockNumber > view.FinalizedNumber || !IsFollowed(item))
            {
                Items.Add(item with { Inclusion = inclusion, LostAt = null });
            }
        }

        private bool IsFollowed(LaneItem item) => state.Items.Any(other => other.Job.Checkpoint == item.Job.Checkpoint && other.Nonce > item.Nonce);

        /// <summary>Whether L1 has given back a lower nonce that no item has. Nothing above it can be mined.</summary>
        private bool IsStranded(LaneItem item) => view.OwnsKey && item.Nonce > view.Nonce
            && (ulong)state.Items.Concat(Items).Select(static other => other.Nonce).Distinct()
                .Count(nonce => nonce >= view.Nonce && nonce < item.Nonce) < item.Nonce - view.Nonce;

        private void NonceUsed(LaneItem item)
        {
            // The height may be of a longer chain that L1 has left.
            ulong since = Math.Min(item.LostAt ?? ulong.MaxValue, view.Head.Number);
            if (view.Head.Number >= since + policy.LostBlocks)
            {
                Report(new PublicationOutcome.NonceTaken(item.Job, item.Nonce));
            }
            else
            {
                Items.Add(item with { LostAt = since });
            }
        }

        /// <summary>Signs, sends, sends again or replaces the newest attempt.</summary>
        private void Retry(LaneItem item)
        {
            LaneAttempt last = item.Last;
            if (last.Hash is null)
            {
                Items.Add(item);
                Actions.Add(new LaneAction.Sign(item.Nonce));
                return;
            }

            bool isDue = view.Head.Number >= (last.SentAt ?? last.DecidedAt) + policy.RetryBlocks;
            bool paysEnough = last.Fees.Covers(view.Market, policy.MinTip) && !last.IsUnderpriced;
            if (isDue && !paysEnough)
            {
                Replace(item, last.IsCancel);
                return;
            }

            if (isDue && IsOutbid(item))
            {
                if (Raise(item) is { } higher)
                {
                    Attempt(item, higher, last.IsCancel);
                    return;
                }

                if (IsStuck(item))
                {
                    Actions.Add(new LaneAction.Alarm(new LaneAlarm.NotMined(state.Publisher, item.Nonce)));
                }
            }

            Items.Add(item);
            if (last.SentAt is null || (isDue && !IsInLine(item)))
            {
                Actions.Add(new LaneAction.Send(item.Nonce));
            }
        }

        /// <summary>
        /// Whether it only waits for room: the pool has it, and the newest block has taken an earlier one of the lane. L1's node verifies all blobs of what is sent again, some 30 ms each.
        /// </summary>
        private bool IsInLine(LaneItem item) => item.Nonce < view.PendingNonce && Items.Exists(earlier => earlier.Inclusion?.BlockNumber == view.Head.Number);

        /// <summary>Whether it covers the base fees, and still waits: others tip more, or no builder has it.</summary>
        /// <remarks>Blobs have their own scarce room in a block, which the market's tip says nothing about.</remarks>
        private bool IsOutbid(LaneItem item)
        {
            bool isBehindOwn = Items.Exists(earlier => earlier.Inclusion is not { } mined || mined.BlockNumber == view.Head.Number);
            bool blobsCompete = item.Job.Blobs > 0 && view.Head.BlobGasUsed > 0
                && view.Head.Number >= item.Last.DecidedAt + OutbidBlocks;
            return item.Last.SentAt is not null && !isBehindOwn
                && (blobsCompete || IsStuck(item)
                    || item.Last.Fees.Tip < policy.Unforced(item.Job).TipFor(view.Market));
        }

        private bool IsStuck(LaneItem item) =>
            item.Nonce == view.Nonce && view.Head.Number >= item.Last.DecidedAt + StuckBlocks;

        /// <summary>A higher bid that the base fees do not force; null if the caps or the balance allow none.</summary>
        /// <remarks>
        /// Bids never fall, so it leaves room for a cancel. A stuck one takes that room if waiting brings no cancel:
        /// it is one already, or has blobs and no deadline.
        /// </remarks>
        private FeeBid? Raise(LaneItem item)
        {
            bool takesRoom = IsStuck(item)
                && (item.Last.IsCancel || item.Job is { Deadline: ulong.MaxValue, Blobs: > 0 });
            FeeBid? higher = ReplacementFor(item, item.HighestFees, takesRoom ? policy : policy.Unforced(item.Job));
            FeeBid? last = takesRoom || higher is null ? higher : ReplacementFor(item, higher.Value, policy);
            return last is { } most && MaxCost(item.Job, most) + CommittedBeside(item) <= view.Balance ? higher : null;
        }

        private UInt256 CommittedBeside(LaneItem item) =>
            Committed(Items.Concat(state.Items.Where(other => other.Nonce > item.Nonce)));

        /// <summary>A bid that cannot be replaced gets room for a spike at once, up to the ceilings.</summary>
        /// <remarks>
        /// Higher fee caps cost nothing, but pools want a balance for them. It takes one transaction's share at most,
        /// so that the others in flight can still be replaced.
        /// </remarks>
        private FeeBid WithRoom(PublicationJob job, FeeBid bid, UInt256 committed)
        {
            PublishingPolicy bounds = policy.For(job, view.Market);
            while (bounds.IsLast(job, bid))
            {
                FeeBid wider = bid.Max(bounds.Clamp(
                    bid.Doubled() with { Tip = bid.Tip, BlobFeeCap = job.Blobs > 0 ? bid.BlobFeeCap * 2UL : default }));
                UInt256 cost = MaxCost(job, wider);

                // The bid may come from bounds that split the nodes' fee limit otherwise between gas and blob gas.
                UInt256 limit = job.Value + PublishingPolicy.MostFee;
                bool isRefused = cost > limit && MaxCost(job, bid) <= limit;
                if (wider == bid || isRefused
                    || cost > view.Balance / (ulong)policy.MaxInFlight || committed + cost > view.Balance)
                {
                    break;
                }

                bid = wider;
            }

            return bid;
        }

        private FeeBid? ReplacementFor(LaneItem item, FeeBid highest, PublishingPolicy caps)
        {
            PublishingPolicy bounds = caps.For(item.Job, view.Market);
            return item.Job.Blobs > 0
                ? bounds.Replace(highest, view.Market)
                : bounds.ReplaceWithoutBlobs(highest, view.Market);
        }

        private void Attempt(LaneItem item, FeeBid fees, bool isCancel)
        {
            LaneAttempt attempt = new(WithRoom(item.Job, fees, CommittedBeside(item)), isCancel, view.Head.Number);
            Items.Add(item with { Attempts = item.Attempts.Add(attempt) });
            Actions.Add(new LaneAction.Sign(item.Nonce));
        }

        /// <summary>Gives up a publication that is of no use any more.</summary>
        private void Withdraw(LaneItem item, bool isLast)
        {
            if (!item.MayBeSent && isLast)
            {
                Report(view.Posted.Contains(item.Job.Checkpoint) ? new PublicationOutcome.PostedElsewhere(item.Job) : new PublicationOutcome.Expired(item.Job));
                return;
            }

            Replace(item, isCancel: true);
        }

        private void Replace(LaneItem item, bool isCancel)
        {
            if (ReplacementFor(item, item.HighestFees, policy) is { } fees)
            {
                Attempt(item, fees, isCancel);
                return;
            }

            // No pool takes this in the place of the bid before. One that has lost that bid does, and without it the
            // nonce would stay unused and block the key for ever.
            PublishingPolicy bounds = policy.For(item.Job, view.Market);
            FeeBid capped = bounds.Clamp(item.HighestFees.Max(bounds.Suggest(view.Market)));
            bool isBetter = item.Last.IsCancel != isCancel || !item.Last.Fees.Covers(view.Market, policy.MinTip);
            if (isBetter && capped.Covers(view.Market, policy.MinTip))
            {
                Attempt(item, capped, isCancel);
                return;
            }

            Items.Add(item);
            bool isTip = capped.Covers(view.Market, policy.MinTip) && policy.IsLastTip(item.Job, item.HighestFees);
            Actions.Add(new LaneAction.Alarm(
                new LaneAlarm.FeeCeiling(item.Job.Slot, view.Market) { MaxTip = isTip ? policy.MaxTip : null }));

            // The pool may have lost it. A publication whose time has passed must not be sent again.
            if (item.Last.IsCancel == isCancel)
            {
                Actions.Add(new LaneAction.Send(item.Nonce));
            }
        }

        private bool IsMoot(PublicationJob job) => policy.HasExpired(job, view.Head) || view.Posted.Contains(job.Checkpoint);

        private void Report(PublicationOutcome outcome) => Actions.Add(new LaneAction.Report(outcome));
    }
}
