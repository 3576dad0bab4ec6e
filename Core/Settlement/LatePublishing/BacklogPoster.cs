using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Queues locked checkpoints for the publisher when they are due, alone or in batches.</summary>
/// <remarks>
/// Its steps are not thread-safe. It stores nothing: L1's tip and the publisher's queue show where the backlog goes on.
/// </remarks>
/// <param name="publisher">Sends the postings. Its options name the backlog and how long it may wait.</param>
/// <param name="drafter">Puts the postings together.</param>
/// <param name="options">Whose turn it is, and the retries.</param>
/// <param name="time">The clock.</param>
public sealed class BacklogPoster(
    Publisher publisher, PostingDrafter drafter, LatePublisherOptions options, TimeProvider time)
{
    /// <summary>Blobs in flight above which nothing more is queued: more than an L1 block takes (EIP-7892).</summary>
    private const int BlobsInFlight = 24;

    /// <summary>Transactions that the queue keeps until they are firm. Two epochs of L1 take fewer than half.</summary>
    private const int MaxQueued = 2048;

    /// <summary>A member may learn of the newest lock after the poster, and single postings cost more.</summary>
    private const int BatchAttempts = 3;

    private readonly Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private readonly HashSet<Hash256> _inFlight = [];
    private Dictionary<Hash256, PostingPlan.Item> _items = [];
    private int _failedBatches;
    private ulong? _singlyThrough;
    private volatile bool _isSending;
    private volatile CheckpointHeader? _lastFlushed;

    // Since when, in L1's Unix seconds, it has waited to post on a tip. The turn outlasts the slot that gave it.
    private (Hash256 Tip, ulong Since)? _turn;

    /// <summary>Whether a posting was in L1's mempool at the last step.</summary>
    public bool IsSending => _isSending;

    /// <summary>The block that the provers dispute; null for none.</summary>
    internal Func<ulong?> DisputedBlock { get; init; } = static () => null;

    /// <summary>Whether this process publishes. The poster of any other silo does nothing.</summary>
    internal Func<bool> IsPublisher { get; init; } = static () => true;

    /// <summary>The checkpoints of the last <see cref="Flush"/> that L1 lacks, while they are its to post.</summary>
    internal int Unflushed =>
        IsPublisher() && Backlog.Locks is [var oldest, ..] locks && options.Proposes(oldest.Checkpoint.Slot)
            ? locks.Count(held => held.Checkpoint.Slot <= _lastFlushed?.Slot)
            : 0;

    private IBacklog Backlog =>
        publisher.Options.Backlog ?? throw new InvalidOperationException("The publisher has no backlog.");

    /// <summary>Ends the wait of the checkpoints that are locked now, before a planned stop.</summary>
    internal void Flush() => _lastFlushed = Backlog.Locks.LastOrDefault()?.Checkpoint;

    /// <summary>Queues what is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What has happened since the last step.</returns>
    public async Task<ImmutableArray<BacklogStep>> StepAsync(
        WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        List<BacklogStep> steps = [];
        PublicationLedger ledger = await publisher.ReadLedgerAsync(cancellationToken).ConfigureAwait(false);

        // The view ages meanwhile, and the publisher drops what a newer one rules out. So a step is bounded.
        while (steps.Count <= publisher.Options.Policy.MaxInFlight && _retries.IsDue
            && await QueueNextAsync(ledger, view, steps, cancellationToken).ConfigureAwait(false))
        {
            ledger = await publisher.ReadLedgerAsync(cancellationToken).ConfigureAwait(false);
        }

        Observe(ledger, view, steps);
        return [.. steps];
    }

    private static LaneItem? ItemOf(PublicationLedger ledger, QueuedPublication queued) => ledger.Lanes
        .SelectMany(static lane => lane.Items).LastOrDefault(item => item.Job.Checkpoint == queued.Job.Checkpoint);

    /// <summary>Reports the postings that have landed, once.</summary>
    private void Observe(PublicationLedger ledger, WatcherView view, List<BacklogStep> steps)
    {
        ImmutableArray<QueuedPublication> chain = publisher.ChainOf(ledger, view).Transactions;
        _isSending = chain.Any(queued => ItemOf(ledger, queued)?.Last.SentAt is not null);
        foreach (QueuedPublication queued in ledger.Queue.Where(queued => _inFlight.Contains(queued.Job.Checkpoint)))
        {
            if (queued is { Part: null, Posting: { } posting } && view.State.Find(posting.Last) is { } posted
                && ItemOf(ledger, queued)?.Attempts.Any(attempt => attempt.Hash == posted.Transaction) == true)
            {
                steps.Add(new BacklogStep.Posted(queued.Job.Slot, posting.Checkpoints, posting.Blobs.Length));
            }
        }

        _inFlight.Clear();
        _inFlight.UnionWith(chain.Select(static queued => queued.Job.Checkpoint));
    }

    /// <returns>Whether there may be more to do at once.</returns>
    private async Task<bool> QueueNextAsync(
        PublicationLedger ledger, WatcherView view, List<BacklogStep> steps, CancellationToken cancellationToken)
    {
        PostingChain chain = publisher.ChainOf(ledger, view);
        List<LockCertificate> waiting = FindWaiting(ledger, chain, view);
        if (waiting.Count == 0)
        {
            _failedBatches = 0;
            return false;
        }

        CheckpointHeader first = waiting[0].Checkpoint;
        bool isCalled = view.State.Reservation?.PayloadHash == first.Hash;
        if (!(chain.IsEmpty ? IsOurs(first, ledger, view, isCalled) : HasRoom(chain, ledger)))
        {
            return false;
        }

        // A roll-back needs the disputed checkpoint on L1, and would take the agreed ones of its batch along.
        if (first.FirstBlock <= DisputedBlock())
        {
            _singlyThrough = Math.Max(_singlyThrough ?? 0, first.Slot);
        }

        ulong next = !chain.IsEmpty ? chain.Transactions[^1].Job.Slot + 1
            : view.State.Pending is { Number: > 0 } tip ? tip.Record.Slot + 1
            : 0;
        List<PostingPlan.Item> items = await SummarizeAsync(waiting, next, cancellationToken).ConfigureAwait(false);
        (int count, bool isFull) =
            first.Slot <= _singlyThrough ? (1, true) : PostingPlan.Next(CollectionsMarshal.AsSpan(items));

        // A posting with room left grows while those before it are in flight.
        if ((!isFull && !chain.IsEmpty) || !(isCalled || IsDue(first.Slot, items, view)))
        {
            _turn = null;
            return false;
        }

        if (chain.IsEmpty && !isCalled && AwaitsOthers(first, ledger, view))
        {
            return false;
        }

        if (ledger.Queue.Length >= MaxQueued)
        {
            return Delay($"{MaxQueued} transactions of the publisher wait for L1 to become final");
        }

        PostingDraft draft;
        while ((draft = await DraftAsync().ConfigureAwait(false)) is PostingDraft.TooLarge)
        {
            count = count * 3 / 4;
        }

        ulong last = waiting[count - 1].Checkpoint.Slot;
        if (draft is PostingDraft.Ready ready)
        {
            await publisher.Queue
                .EnqueueAsync(ready.Posting, first.Parent, last, ready.GasLimit, ready.Parts, cancellationToken)
                .ConfigureAwait(false);
            _retries.Succeeded();
            _failedBatches = count > 1 ? 0 : _failedBatches;
            steps.Add(new BacklogStep.Queued(first.Slot, last, count));
            return true;
        }

        (string reason, bool isOutage) = (PostingDraft.Failed)draft;
        if (isOutage || count == 1 || ++_failedBatches < BatchAttempts)
        {
            return Delay(reason);
        }

        _singlyThrough = last;
        steps.Add(new BacklogStep.Unbatched(first.Slot, last, reason));
        return true;

        Task<PostingDraft> DraftAsync() => count == 1
            ? drafter.DraftAsync(waiting[0], chain, view, cancellationToken)
            : drafter.DraftAsync(first, waiting[count - 1].Checkpoint, chain, view, cancellationToken);

        bool Delay(string why)
        {
            steps.Add(new BacklogStep.Delayed(first.Slot, why, _retries.Failed()));
            return false;
        }
    }

    /// <summary>The next locked checkpoints after the chain, as far as their slots have begun on L1.</summary>
    private List<LockCertificate> FindWaiting(PublicationLedger ledger, PostingChain chain, WatcherView view)
    {
        // The replica drops the tip's lock once it has accepted the tip's blobs. A checkpoint on top of wrong blobs
        // could never be proven, and would keep them from repair.
        ImmutableArray<LockCertificate> locks = Backlog.Locks;
        if (locks.Any(held => held.Checkpoint.Hash == chain.End) && !ledger.Queue.Any(
            queued => queued.Posting is { } own && (own.Last, own.BlobsHash) == (chain.End, chain.EndBlobsHash)))
        {
            return [];
        }

        List<LockCertificate> waiting = [];
        ulong? current = options.Clock.SlotAt(view.Head.Timestamp);
        foreach (LockCertificate held in locks)
        {
            if (held.Checkpoint.Parent == (waiting.Count == 0 ? chain.End : waiting[^1].Checkpoint.Hash)
                && held.Checkpoint.Slot <= current && waiting.Count < LockedBatch.MaxCheckpoints)
            {
                waiting.Add(held);
            }
        }

        return waiting;
    }

    /// <summary>Whether this installation posts the child of L1's tip, and no timely publication does.</summary>
    private bool IsOurs(CheckpointHeader next, PublicationLedger ledger, WatcherView view, bool isCalled) =>
        !ledger.Queue.Any(
            queued => queued.Job.Checkpoint == next.Hash && !publisher.Queue.HasExpired(queued.Job, view.Head))
        && (isCalled || ledger.Knows(next.Hash) || _turn?.Tip == next.Parent
            || (options.Clock.SlotAt(view.Head.Timestamp) is { } current && options.IsTurn(current, next.Slot)));

    /// <summary>Whether another installation comes first with a due posting.</summary>
    /// <remarks>
    /// It is due for all at once, and nobody repays the loser of a race. So they post half a slot apart: whoever has
    /// posted L1's tip and may have more in flight, then the oldest checkpoint's proposer, then the rest.
    /// </remarks>
    private bool AwaitsOthers(CheckpointHeader next, PublicationLedger ledger, WatcherView view)
    {
        PostedCheckpoint tip = view.State.Pending;
        (ulong now, ulong gap) = (view.Head.Timestamp, options.Clock.SlotDuration / 2);
        if (tip.Number > 0 && now < tip.Timestamp + gap)
        {
            return !ledger.Lanes.SelectMany(static lane => lane.Items)
                .Any(item => item.Attempts.Any(attempt => attempt.Hash == tip.Transaction));
        }

        _turn = _turn?.Tip == next.Parent ? _turn : (next.Parent, now);
        return !options.Proposes(next.Slot) && now < _turn!.Value.Since + gap;
    }

    private bool HasRoom(PostingChain chain, PublicationLedger ledger)
    {
        QueuedPublication[] pending =
            [.. chain.Transactions.Where(queued => ItemOf(ledger, queued)?.Inclusion is null)];
        return pending.Length < publisher.Options.Policy.MaxInFlight
            && pending.Sum(static queued => queued.Job.Blobs) < BlobsInFlight;
    }

    /// <summary>An unlocked checkpoint can only land in its window, and needs all below it on L1 for that.</summary>
    private bool IsDue(ulong first, List<PostingPlan.Item> items, WatcherView view)
    {
        ulong next = view.Head.Timestamp + publisher.Options.Policy.L1BlockTime;
        return publisher.Options.CurrentWait is not { } wait || first <= _singlyThrough || first <= _lastFlushed?.Slot
            || wait.IsOverdue(first, next)
            || (Backlog.FirstUnlockedSlot is { } unlocked && wait.IsLockOverdue(unlocked, next))
            || (publisher.Market is { } market && PostingPlan.HasPaid(CollectionsMarshal.AsSpan(items), market));
    }

    /// <summary>Reads each checkpoint once. The list ends with the first one whose data is missing.</summary>
    /// <remarks>The contract takes no checkpoint that skips a slot in a batch.</remarks>
    private async Task<List<PostingPlan.Item>> SummarizeAsync(
        List<LockCertificate> waiting, ulong nextSlot, CancellationToken cancellationToken)
    {
        List<PostingPlan.Item> items = [];
        Dictionary<Hash256, PostingPlan.Item> known = [];
        foreach (LockCertificate held in waiting)
        {
            if (!_items.TryGetValue(held.Checkpoint.Hash, out PostingPlan.Item item))
            {
                int blobs = held.Data?.Blobs.VersionedHashes.Length ?? 1;
                bool isSmall = held.Data is not null && blobs <= PostingPlan.MaxBatchedBlobs;
                int? bytes = isSmall ? await drafter.MeasureAsync(held, cancellationToken).ConfigureAwait(false) : null;
                item = new PostingPlan.Item(blobs, bytes, Backlog.EarningsOf(held.Checkpoint) ?? default);
                if (isSmall && bytes is null)
                {
                    items.Add(item);
                    break;
                }
            }

            known[held.Checkpoint.Hash] = item;
            items.Add(held.Checkpoint.Slot == nextSlot ? item : item with { Bytes = null });
            nextSlot = held.Checkpoint.Slot + 1;
        }

        _items = known;
        return items;
    }
}
