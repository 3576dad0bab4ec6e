using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Publishing;

/// <summary>The publisher's part in posting locked checkpoints: what it sends, and what it leaves to a lock.</summary>
public sealed partial class Publisher
{
    /// <summary>Transactions whose blobs are not in the blob store, as after a move to another silo.</summary>
    private readonly ConcurrentDictionary<Hash256, bool> _withoutBlobs = [];

    private volatile StrongBox<MarketFees>? _lastMarket;

    /// <summary>L1's prices at the last poll; null before the first.</summary>
    internal MarketFees? Market => _lastMarket?.Value;

    internal PublisherOptions Options => _options;

    /// <summary>The postings of locked checkpoints that can still land.</summary>
    internal PostingChain ChainOf(PublicationLedger ledger, WatcherView view) => PostingChain.Of(
        ledger,
        view.State.Pending.Record,
        (queued, key) => !_withoutBlobs.ContainsKey(queued.Job.Checkpoint)
            && (key is null || _managers.Any(manager => manager.Address == key)));

    /// <summary>Simulates a call with blobs at L1's head.</summary>
    internal Task<CallOutcome> SimulateAsync(
        Bytes calldata, ImmutableArray<Hash256> blobs, WatcherView view, CancellationToken cancellationToken) =>
        _client.CallAsync(CallOf(calldata, blobs), BlockTag.Of(view.Head.Number), cancellationToken);

    /// <summary>Some nodes want to see the funds for the blobs in a simulation too.</summary>
    private L1Call CallOf(Bytes calldata, ImmutableArray<Hash256> blobs) =>
        new(_options.Rollup, calldata, Keys.MaxBy(static key => key.Balance)!.Publisher, default, blobs);

    private sealed partial class Look
    {
        private const string LeftToLock = "it is posted with its lock";

        private PostingChain Chain => field ??= owner.ChainOf(_ledger, view);

        /// <summary>What proposers have signed for their windows.</summary>
        private IEnumerable<QueuedPublication> Timely => _ledger.Queue.Where(static queued => queued.Posting is null);

        private ulong NextBlockTime => view.Head.Timestamp + Policy.L1BlockTime;

        /// <summary>Ends the timely publications of locked checkpoints that wait behind a backlog.</summary>
        /// <remarks>It needs no answer from L1, so they do not pile up in an outage.</remarks>
        private async Task<bool> HandOverAsync()
        {
            HashSet<Hash256> handed =
            [
                .. from queued in Timely
                where queued.Part is null && MayWait(queued) && IsBehindBacklog(queued) && IsLocked(queued)
                select queued.Checkpoint,
            ];
            if (handed.Count == 0)
            {
                return true;
            }

            PublicationRecord[] ended =
            [
                .. from queued in Timely
                where handed.Contains(queued.Checkpoint)
                select new PublicationRecord(queued.Job, PublicationEnd.PostedElsewhere, [], null, LeftToLock),
            ];
            if (!await SaveAsync(current => ended.Aggregate(current, static (all, record) => all.Ended(record)))
                .ConfigureAwait(false))
            {
                return false;
            }

            foreach (PublicationRecord record in ended)
            {
                owner._sidecars.TryRemove(record.Job.Checkpoint, out _);
                _outcomes.Add(new PublicationOutcome.PostedElsewhere(record.Job));
            }

            foreach (Hash256 checkpoint in handed)
            {
                await owner.Queue.RemoveAsync(checkpoint, cancellationToken).ConfigureAwait(false);
            }

            return true;
        }

        /// <summary>Whether a timely publication sends nothing now. It ends if its lock is to post it.</summary>
        private async Task<bool> IsHeldBackAsync(QueuedPublication queued)
        {
            if (!MayWait(queued))
            {
                return false;
            }

            bool isUnpaid = await IsUnpaidAsync(queued).ConfigureAwait(false);
            if (Chain.Covers(queued.Job.Slot) || (isUnpaid && IsLocked(queued)))
            {
                _posted.Add(queued.Checkpoint);
                _refusals[queued.Checkpoint] = LeftToLock;
                return true;
            }

            return IsBehindBacklog(queued)
                || (isUnpaid && !owner._options.Wait!.IsLockOverdue(queued.Job.Slot, NextBlockTime));
        }

        /// <summary>Whether waiting is allowed and would save money.</summary>
        private async Task<bool> IsUnpaidAsync(QueuedPublication queued) =>
            owner._options.CurrentWait is not null && view.State.Reservation?.PayloadHash != queued.Checkpoint
            && await owner.Queue.FindAsync(queued.Checkpoint, cancellationToken).ConfigureAwait(false) is { } payload
            && owner._options.Backlog!.EarningsOf(payload.Header) is { } earned
            && !WaitRule.HasPaid(
                earned, PostingChoice.TypicalGas * (ulong)(payload.Parts + 1), payload.Blobs.Length, _market);

        /// <summary>One that has begun goes on, and so does one that has to remove an invalid checkpoint.</summary>
        private bool MayWait(QueuedPublication queued) =>
            owner._options.Backlog is not null && queued.InvalidateFirst is null && !HasNonce(queued.Checkpoint);

        private bool HasNonce(Hash256 checkpoint) => _ledger.Queue.Any(queued => queued.Checkpoint == checkpoint
            && _ledger.Lanes.Any(lane => lane.Items.Any(item => item.Job.Checkpoint == queued.Job.Checkpoint)));

        private bool IsLocked(QueuedPublication queued) => owner._options.Backlog!.Locks.Any(
            held => held.Data is not null && held.Checkpoint.Hash == queued.Checkpoint);

        private bool IsBehindBacklog(QueuedPublication queued) =>
            view.State.Pending.Record.PayloadHash != queued.Parent
            && !Timely.Any(parent => parent.Job.Checkpoint == queued.Parent && IsInFlight(parent));

        private bool IsInFlight(QueuedPublication timely) =>
            HasNonce(timely.Checkpoint) && !Policy.HasExpired(timely.Job, view.Head);

        /// <summary>Sends the postings of the chain, and cancels all others.</summary>
        private async Task CheckPostingsAsync()
        {
            HashSet<Hash256> valid = [.. Chain.Transactions.Select(static queued => queued.Job.Checkpoint)];
            QueuedPublication? first = Chain.Transactions.FirstOrDefault(static queued => queued.Part is null);
            if (first?.Posting is { } posting)
            {
                CallOutcome outcome = await owner
                    .SimulateAsync(posting.Calldata, posting.Blobs, view, cancellationToken).ConfigureAwait(false);
                if (outcome is not CallOutcome.Reverted reverted)
                {
                    // Only the first posting has an estimate. The others, and one without it, use the table.
                    if (!Begun().Contains(first.Checkpoint))
                    {
                        await EstimateAsync(first, posting.Calldata, posting.Blobs).ConfigureAwait(false);
                    }
                }
                else if (ContractArtifact.Rollup.Explain(reverted.Data) is var error
                    && (error?.Name != "BlobsNotPosted" || !Chain.Transactions.Any(part => AwaitsPart(first, part))))
                {
                    _refusals[first.Checkpoint] = error?.ToString() ?? reverted.Message;
                    valid.Clear();
                }

                // Its proposer's publication got a nonce while the posting was being packed.
                if (!Timely.Any(timely => timely.Parent == first.Parent && IsInFlight(timely)))
                {
                    _ready.UnionWith(valid);
                }
            }

            _posted.UnionWith(
                from queued in _ledger.Queue
                where queued.Posting is not null && !valid.Contains(queued.Job.Checkpoint)
                select queued.Job.Checkpoint);
        }

        /// <summary>Whether a transaction is a part of a posting, and is in no block of L1's present chain.</summary>
        private bool AwaitsPart(QueuedPublication posting, QueuedPublication part) =>
            part.Part?.Checkpoint == posting.Checkpoint && !_ledger.Lanes.Any(lane => lane.Items.Any(
                item => item.Job.Checkpoint == part.Job.Checkpoint && item.Inclusion is { } mined
                    && mined.BlockNumber <= view.Head.Number
                    && (view.HashAt(mined.BlockNumber) ?? mined.BlockHash) == mined.BlockHash));

        private LockedPosting? PostingOf(Hash256 id) =>
            _ledger.Queue.FirstOrDefault(queued => queued.Job.Checkpoint == id)?.Posting;

        private Hash256 LastCheckpointOf(LaneItem item) => PostingOf(item.Job.Checkpoint)?.Last ?? item.Job.Checkpoint;

        private async Task<L1Request?> RequestOfAsync(Hash256 id, LockedPosting posting)
        {
            ImmutableArray<Bytes>? blobs = owner._sidecars.GetValueOrDefault(id)?.Blobs;
            if (blobs is null && owner._options.Backlog is { } backlog)
            {
                blobs = await backlog.Blobs.FindAsync(posting.Blobs, cancellationToken).ConfigureAwait(false);
            }

            if (blobs is null)
            {
                owner._withoutBlobs[id] = true;
                return null;
            }

            return await RequestOfAsync(id, posting.Calldata, blobs.Value).ConfigureAwait(false);
        }
    }
}
