using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Publishing;

/// <summary>Posts what is in the <see cref="Queue"/> with several keys: carries out what <see cref="PublicationLane"/> decides for each of them. Safe for several threads; looks take turns.</summary>
/// <remarks>
/// The owner calls <see cref="TickAsync"/> at each new head, after a start before anything else, and after a publication was queued. Every intent is stored before it is signed and every hash
/// before it is sent. Whatever a crash or an exception leaves undone is decided again at the next look.
/// </remarks>
public sealed class Publisher : IDisposable
{
    // Two checkpoints with the most blobs, each of them in 21 transactions.
    private const int MaxSidecars = 42;
    private const ulong CancelGas = 21_000;

    /// <summary>L1 blocks after which the blob schedule is read again: an epoch.</summary>
    private const ulong ScheduleBlocks = 32;

    /// <summary>What stays wrong whatever L1 does: posting would only cost.</summary>
    private static readonly ImmutableHashSet<string> LastingErrors =
    [
        "MalformedHeader", "NoBlobs", "SlotNotAfterTip", "DepositsGoBack", "NotProposer", "BadSignature", "NotPending", "AttestationIsGood", "BadOpening", "CheckpointMismatch",
    ];

    private readonly IL1Client _client;
    private readonly ImmutableArray<IL1Signer> _signers;
    private readonly PublisherOptions _options;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ConcurrentDictionary<Hash256, BlobSidecar> _sidecars = [];
    private readonly ConcurrentDictionary<Address, PublisherKeyStatus> _keys = [];
    private readonly Lazy<BlobSidecar> _cancelBlob = new(() => BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], parallelism: 1));
    private BlobSchedule? _schedule;
    private ulong _scheduleUntil;

    /// <summary>Makes a publisher.</summary>
    /// <param name="client">L1.</param>
    /// <param name="signers">Keys that pay, each used for nothing else, at least one.</param>
    /// <param name="store">Its memory.</param>
    /// <param name="options">Settings that passed <see cref="PublisherOptions.Check"/>.</param>
    public Publisher(IL1Client client, IEnumerable<IL1Signer> signers, IPublicationStore store, PublisherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Queue = new PublicationQueue(store, options);
        _client = client;
        _signers = [.. signers];
        ArgumentOutOfRangeException.ThrowIfZero(_signers.Length, nameof(signers));
        _options = options;
    }

    /// <summary>What has to get to L1.</summary>
    public PublicationQueue Queue { get; }

    /// <summary>How the keys stand, as of the last tick.</summary>
    public ImmutableArray<PublisherKeyStatus> Keys => [.. _signers.Select(signer => _keys.GetValueOrDefault(signer.Address) ?? new PublisherKeyStatus(signer.Address, default, 0, null))];

    /// <summary>What the publisher remembers: queue, transactions in flight, and the history with every attempt.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The ledger.</returns>
    public Task<PublicationLedger> ReadLedgerAsync(CancellationToken cancellationToken = default) => Queue.ReadAsync(cancellationToken).AsTask();

    /// <summary>Looks at L1 once and does what is due for every key.</summary>
    /// <param name="view">L1 as the watcher saw it last.</param>
    /// <param name="cancellationToken">Ends it between two steps; what was not done is decided again.</param>
    /// <returns>What became of publications, and what is wrong.</returns>
    public async Task<PublisherTick> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            Look look = new(this, view, await Queue.ReadAsync(cancellationToken).ConfigureAwait(false), cancellationToken);
            return await look.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

    /// <summary>Remembers the blobs' proofs, which cost a third of a second each.</summary>
    internal void Keep(in Hash256 checkpoint, BlobSidecar sidecar)
    {
        if (_sidecars.Count >= MaxSidecars)
        {
            _sidecars.Clear();
        }

        _sidecars[checkpoint] = sidecar;
    }

    /// <summary>One look at L1.</summary>
    private sealed class Look(Publisher owner, WatcherView view, PublicationLedger ledger, CancellationToken cancellationToken)
    {
        private readonly ImmutableArray<PublicationOutcome>.Builder _outcomes = ImmutableArray.CreateBuilder<PublicationOutcome>();
        private readonly ImmutableArray<LaneAlarm>.Builder _alarms = ImmutableArray.CreateBuilder<LaneAlarm>();
        private readonly Dictionary<Hash256, string> _refusals = [];
        private readonly HashSet<Hash256> _posted = [];
        private readonly HashSet<Hash256> _ready = [];
        private L1Failure? _failure;
        private bool _isConflict;
        private MarketFees _market;
        private PublicationLedger _ledger = ledger;

        private PublishingPolicy Policy => owner._options.Policy;

        public async Task<PublisherTick> RunAsync()
        {
            if (await PrepareAsync().ConfigureAwait(false) && await SimulateAllAsync().ConfigureAwait(false))
            {
                Dictionary<Address, ImmutableArray<PublicationJob>> shares = Share();
                foreach (IL1Signer signer in owner._signers)
                {
                    if (_failure is not null || _isConflict)
                    {
                        break;
                    }

                    await RunLaneAsync(signer, shares[signer.Address]).ConfigureAwait(false);
                }
            }

            return new PublisherTick(_outcomes.ToImmutable(), _alarms.ToImmutable(), _failure, _isConflict);
        }

        /// <summary>Reads prices and balances.</summary>
        private async Task<bool> PrepareAsync()
        {
            if (!(await owner._client.GetPriorityFeeAsync(cancellationToken).ConfigureAwait(false)).TryGet(out UInt256 tip, out _failure))
            {
                return false;
            }

            await ReadScheduleAsync().ConfigureAwait(false);
            UInt256 blobFee;
            if (owner._schedule is { } known)
            {
                blobFee = known.NextPrice(view.Head, Policy.L1BlockTime);
            }
            else if (!(await owner._client.GetBlobBaseFeeAsync(cancellationToken).ConfigureAwait(false)).TryGet(out blobFee, out _failure))
            {
                return false;
            }

            _market = new MarketFees(view.Head.BaseFeePerGas, tip, blobFee);
            foreach (IL1Signer signer in owner._signers)
            {
                L1Result<UInt256> balance = await owner._client.GetBalanceAsync(signer.Address, BlockTag.Of(view.Head.Number), cancellationToken).ConfigureAwait(false);
                if (!balance.TryGet(out UInt256 wei, out _failure))
                {
                    return false;
                }

                Watch(signer.Address, wei, _ledger.LaneOf(signer.Address).Items.Count(item => item.Inclusion is null));
            }

            return true;
        }

        /// <summary>Forks that change nothing but the blob parameters come with a new configuration of the node (EIP-7892), so that it is asked again now and then. Nodes without eth_config give the price itself.</summary>
        private async Task ReadScheduleAsync()
        {
            if (view.Head.Number < owner._scheduleUntil)
            {
                return;
            }

            L1Result<BlobSchedule> read = await owner._client.GetBlobScheduleAsync(cancellationToken).ConfigureAwait(false);
            if (read.TryGet(out BlobSchedule? schedule, out L1Failure? failure))
            {
                owner._schedule = schedule;
            }

            if (failure is null or L1Failure.Refused { IsTransient: false })
            {
                owner._scheduleUntil = view.Head.Number + ScheduleBlocks;
            }
        }

        /// <summary>Finds out which publications the contract has, would take, or would never take.</summary>
        private async Task<bool> SimulateAllAsync()
        {
            HashSet<Hash256> included = [.. _ledger.Lanes.SelectMany(lane => lane.Items).Where(item => item.Inclusion is { Succeeded: true }).Select(item => item.Job.Checkpoint)];
            HashSet<Hash256> begun = Begun();
            foreach (QueuedPublication queued in _ledger.Queue.Where(static queued => queued.Part is null))
            {
                Hash256 checkpoint = queued.Job.Checkpoint;
                if (view.State.Find(checkpoint) is not null)
                {
                    _posted.Add(checkpoint);
                }
                else if (!included.Contains(checkpoint) && ParentOf(queued) is { } parent
                    && view.Head.Timestamp + Policy.L1BlockTime >= queued.NotBefore
                    && !await SimulateAsync(queued, parent, begun.Contains(checkpoint)).ConfigureAwait(false))
                {
                    return false;
                }
            }

            // Blobs ahead of their checkpoint are good for nothing else, and the contract takes them at any time.
            foreach (QueuedPublication queued in _ledger.Queue.Where(static queued => queued.Part is not null))
            {
                _ = (_posted.Contains(queued.Checkpoint) ? _posted : _ready).Add(queued.Job.Checkpoint);
            }

            return true;
        }

        /// <summary>Publications with a transaction that the contract may still take.</summary>
        private HashSet<Hash256> Begun() => [.. _ledger.Lanes.SelectMany(lane => lane.Items).Where(item => item.Inclusion is not { Succeeded: false }).Select(item => item.Job.Checkpoint)];

        /// <summary>The checkpoint below, where the contract is ready for one on top of it.</summary>
        private PostedCheckpoint? ParentOf(QueuedPublication queued) => queued.InvalidateFirst is { } bad
            ? view.State.At(bad) is not null && view.State.At(bad - 1) is { } below && below.Record.PayloadHash == queued.Parent ? below : null
            : view.State.Pending.Record.PayloadHash == queued.Parent ? view.State.Pending
            : null;

        private async Task<bool> SimulateAsync(QueuedPublication queued, PostedCheckpoint parent, bool isBegun)
        {
            if (await owner.Queue.FindAsync(queued.Job.Checkpoint, cancellationToken).ConfigureAwait(false) is not { } payload)
            {
                _alarms.Add(new LaneAlarm.PayloadMissing(queued.Job.Slot));
                return true;
            }

            BlobSidecar sidecar = await SidecarAsync(queued.Job.Checkpoint, payload).ConfigureAwait(false);

            // Some nodes want to see the money for the blobs also in a simulation.
            Address richest = owner._signers.Select(signer => signer.Address).MaxBy(address => owner._keys[address].Balance);
            L1Call call = new(owner._options.Rollup, payload.Calldata(parent.Record.BlobsHash), richest, default, sidecar.VersionedHashes);
            L1Result<CallOutcome> result = await owner._client.CallAsync(call, BlockTag.Of(view.Head.Number), cancellationToken).ConfigureAwait(false);
            if (!result.TryGet(out CallOutcome? outcome, out _failure))
            {
                return false;
            }

            if (outcome is not CallOutcome.Reverted reverted)
            {
                _ready.Add(queued.Job.Checkpoint);
                return true;
            }

            ContractError? error = ContractArtifact.Rollup.Explain(reverted.Data);

            // Its other blobs are on their way.
            if (error?.Name == "BlobsNotPosted" && payload.Parts > 0)
            {
                return true;
            }

            // The newest block is before the slot, the next one is in it; or was to be, and was not: the same is not paid for twice.
            if (error?.Name is "SlotNotOpen" or "BeforeGenesis")
            {
                if (!_ledger.Lanes.Any(lane => lane.Items.Any(item => item.Job.Checkpoint == queued.Job.Checkpoint && item.Inclusion is { Succeeded: false })))
                {
                    _ready.Add(queued.Job.Checkpoint);
                }
            }
            else if (error is not null && LastingErrors.Contains(error.Name))
            {
                _posted.Add(queued.Job.Checkpoint);
                _refusals[queued.Job.Checkpoint] = error.ToString();
            }
            else if (!isBegun)
            {
                _alarms.Add(new LaneAlarm.Refused(queued.Job.Slot, $"in a simulation, {error?.ToString() ?? reverted.Message}"));
            }

            return true;
        }

        /// <summary>Gives each publication that has no nonce yet to a key: one with nothing in flight first, then the one with the most money.</summary>
        private Dictionary<Address, ImmutableArray<PublicationJob>> Share()
        {
            Dictionary<Address, ImmutableArray<PublicationJob>> shares = [];
            HashSet<Hash256> begun = Begun();
            Dictionary<Address, int> load = [];
            foreach (IL1Signer signer in owner._signers)
            {
                shares[signer.Address] = [];
                load[signer.Address] = owner._keys[signer.Address].InFlight;
            }

            FeeBid bid = Policy.Suggest(_market);
            foreach (QueuedPublication queued in _ledger.Queue.Where(queued => !begun.Contains(queued.Job.Checkpoint)))
            {
                // What is over has to be reported, by whichever key.
                bool isMoot = _posted.Contains(queued.Job.Checkpoint) || view.Head.Timestamp + Policy.L1BlockTime >= queued.Job.Deadline;
                if (!isMoot && (!_ready.Contains(queued.Job.Checkpoint) || Waits(queued.Job)))
                {
                    continue;
                }

                // A second transaction of a publication comes from the key of the first: its lane knows when it has ended.
                Address? former = _ledger.Lanes.FirstOrDefault(lane => lane.Items.Any(item => item.Job.Checkpoint == queued.Job.Checkpoint))?.Publisher;
                Address best = owner._signers
                    .Select(signer => signer.Address)
                    .OrderBy(address => address != former)
                    .ThenBy(address => owner._keys[address].Balance < PublicationLane.MaxCost(queued.Job, bid))
                    .ThenBy(address => load[address])
                    .ThenByDescending(address => owner._keys[address].Balance)
                    .First();
                shares[best] = shares[best].Add(queued.Job);
                load[best]++;
            }

            return shares;
        }

        private bool Waits(PublicationJob job) =>
            owner._schedule is { } schedule && PostingChoice.Decide(job, view.Blocks, _market, schedule, Policy) is PostingDecision.Wait;

        private void Watch(Address publisher, UInt256 balance, int inFlight)
        {
            PublicationJob typical = _ledger.Queue.Length > 0 ? _ledger.Queue[^1].Job : new PublicationJob(default, 0, 0, owner._options.GasLimit, 1);
            UInt256 cost = PostingChoice.Cost(typical, _market);
            UInt256 runway = cost.IsZero ? ulong.MaxValue : balance / cost;
            PublisherKeyStatus status = new(publisher, balance, inFlight, runway.IsUInt64 ? (ulong)runway : ulong.MaxValue);
            owner._keys[publisher] = status;
            if (status.Runway < (ulong)owner._options.MinRunway)
            {
                _alarms.Add(new LaneAlarm.LowRunway(publisher, balance, status.Runway.Value));
            }
        }

        private async Task RunLaneAsync(IL1Signer signer, ImmutableArray<PublicationJob> waiting)
        {
            LaneState before = _ledger.LaneOf(signer.Address);
            if (before.Items.IsEmpty && waiting.IsEmpty)
            {
                return;
            }

            L1Result<ulong> nonce = await owner._client.GetNonceAsync(signer.Address, BlockTag.Of(view.Head.Number), cancellationToken).ConfigureAwait(false);
            if (!nonce.TryGet(out ulong next, out _failure) || await FindIncludedAsync(before).ConfigureAwait(false) is not { } included)
            {
                return;
            }

            LaneView laneView = new(
                view.Head, view.FinalizedNumber, next, owner._keys[signer.Address].Balance, _market, included, [.. _posted], waiting)
            {
                PendingNonce = await ReadPendingNonceAsync(before, next).ConfigureAwait(false),
            };
            LaneDecision decision = PublicationLane.Decide(before, laneView, Policy);
            if (!await StoreAsync(before, decision).ConfigureAwait(false))
            {
                return;
            }

            foreach (LaneAction action in decision.Actions)
            {
                switch (action)
                {
                    case LaneAction.Alarm alarm:
                        _alarms.Add(alarm.Reason);
                        break;
                    case LaneAction.Sign sign:
                        if (!await SignAsync(signer, sign.Nonce).ConfigureAwait(false) || !await SendAsync(signer, sign.Nonce).ConfigureAwait(false))
                        {
                            return;
                        }

                        break;
                    case LaneAction.Send send:
                        if (!await SendAsync(signer, send.Nonce).ConfigureAwait(false))
                        {
                            return;
                        }

                        break;
                    default:
                        break;
                }
            }
        }

        /// <summary>Only for a lane with parts in flight. Where the node does not tell, they are sent again.</summary>
        private async Task<ulong> ReadPendingNonceAsync(LaneState lane, ulong next) =>
            _ledger.Queue.Any(static queued => queued.Part is not null) && lane.Items.Any(item => item.Nonce >= next)
                && (await owner._client.GetNonceAsync(lane.Publisher, BlockTag.Pending, cancellationToken).ConfigureAwait(false)).TryGet(out ulong pending, out _) ? pending : 0;

        private async Task<ImmutableDictionary<Hash256, Inclusion>?> FindIncludedAsync(LaneState lane)
        {
            ImmutableDictionary<Hash256, Inclusion>.Builder included = ImmutableDictionary.CreateBuilder<Hash256, Inclusion>();
            foreach (LaneItem item in lane.Items)
            {
                foreach (LaneAttempt attempt in item.Attempts)
                {
                    if (attempt.Hash is not { } hash)
                    {
                        continue;
                    }

                    // Until it is final, which takes a hundred blocks, the contract's event says what the receipt would.
                    if (item.Inclusion is { Succeeded: true } && view.State.Find(item.Job.Checkpoint) is { } posted && posted.Transaction == hash)
                    {
                        included[hash] = new Inclusion(posted.Block.Number, posted.Block.Hash, Succeeded: true);
                        continue;
                    }

                    L1Result<L1Receipt?> result = await owner._client.GetReceiptAsync(hash, cancellationToken).ConfigureAwait(false);
                    if (!result.TryGet(out L1Receipt? receipt, out _failure) && _failure is not null)
                    {
                        return null;
                    }

                    // Everything is decided at one head: a newer block is for the next look, and one that the watcher's chain does not have is of another chain.
                    if (receipt is not null && receipt.BlockNumber <= view.Head.Number && (view.HashAt(receipt.BlockNumber) is not { } canonical || canonical == receipt.BlockHash))
                    {
                        included[hash] = new Inclusion(receipt.BlockNumber, receipt.BlockHash, receipt.Succeeded);
                    }
                }
            }

            return included.ToImmutable();
        }

        /// <summary>Writes what was decided, before anything of it is done.</summary>
        private async Task<bool> StoreAsync(LaneState before, LaneDecision decision)
        {
            List<PublicationRecord> ended = [];
            foreach (LaneAction.Report report in decision.Actions.OfType<LaneAction.Report>())
            {
                Hash256 checkpoint = report.Outcome.Job.Checkpoint;
                if (!_ledger.Queue.Any(queued => queued.Job.Checkpoint == checkpoint) || ended.Exists(record => record.Job.Checkpoint == checkpoint))
                {
                    // It has ended with a later transaction; this is an earlier one, which the contract refused.
                    continue;
                }

                _outcomes.Add(report.Outcome);
                if (RecordOf(report.Outcome, before) is { } record)
                {
                    ended.Add(record);
                }
            }

            if (ended.Count == 0 && before.Items.AsSpan().SequenceEqual(decision.State.Items.AsSpan()))
            {
                return true;
            }

            PublicationLedger former = _ledger;
            if (!await SaveAsync(current => ended.Aggregate(current, static (all, record) => all.Ended(record)).With(decision.State)).ConfigureAwait(false))
            {
                _outcomes.Clear();
                return false;
            }

            foreach (PublicationRecord record in ended)
            {
                owner._sidecars.TryRemove(record.Job.Checkpoint, out _);
                Hash256 checkpoint = former.Queue.First(queued => queued.Job.Checkpoint == record.Job.Checkpoint).Checkpoint;
                if (!_ledger.Queue.Any(queued => queued.Checkpoint == checkpoint))
                {
                    await owner.Queue.RemoveAsync(checkpoint, cancellationToken).ConfigureAwait(false);
                }
            }

            return true;
        }

        /// <summary>What history keeps of a publication; null while it has not ended.</summary>
        private PublicationRecord? RecordOf(PublicationOutcome outcome, LaneState lane)
        {
            (PublicationEnd End, Inclusion? Inclusion)? end = outcome switch
            {
                PublicationOutcome.Landed landed => (PublicationEnd.Landed, landed.Where),
                PublicationOutcome.Expired expired => (PublicationEnd.Expired, expired.Cost),
                PublicationOutcome.PostedElsewhere => (PublicationEnd.PostedElsewhere, null),
                _ => null,
            };
            if (end is not { } how)
            {
                return null;
            }

            LaneItem[] items = [.. lane.Items.Where(item => item.Job.Checkpoint == outcome.Job.Checkpoint)];
            string detail = _refusals.GetValueOrDefault(outcome.Job.Checkpoint, string.Empty);
            return items.Length == 0
                ? new PublicationRecord(outcome.Job, how.End, [], how.Inclusion, detail)
                : new PublicationRecord(outcome.Job, how.End, [.. items.SelectMany(item => item.Attempts)], how.Inclusion, detail, lane.Publisher, items[^1].Nonce);
        }

        private async Task<bool> SaveAsync(Func<PublicationLedger, PublicationLedger> change)
        {
            PublicationLedger? next = await owner.Queue.TryChangeAsync(_ledger, change, cancellationToken).ConfigureAwait(false);
            _ledger = next ?? _ledger;
            _isConflict |= next is null;
            return next is not null;
        }

        private async Task<bool> SignAsync(IL1Signer signer, ulong nonce)
        {
            LaneState lane = _ledger.LaneOf(signer.Address);
            LaneItem item = lane.Items.First(item => item.Nonce == nonce);
            Bytes data = default;
            if (!item.Last.IsCancel)
            {
                QueuedPublication? queued = _ledger.Queue.FirstOrDefault(queued => queued.Job.Checkpoint == item.Job.Checkpoint);
                PublicationPayload? payload = await owner.Queue.FindAsync(item.Job.Checkpoint, cancellationToken).ConfigureAwait(false);
                if (queued is null || payload is null)
                {
                    _alarms.Add(new LaneAlarm.PayloadMissing(item.Job.Slot));
                    return true;
                }

                // Where the parent is out of the chain at present, the calldata of the attempt before names the one that it had.
                data = payload.Part > 0 ? payload.Calldata(default)
                    : ParentOf(queued) is { } parent ? payload.Calldata(parent.Record.BlobsHash)
                    : item.Attempts.LastOrDefault(attempt => !attempt.IsCancel && attempt.Hash is not null)?.Data ?? default;
                if (data.IsEmpty)
                {
                    return true;
                }
            }

            if (await TransactionAsync(item, item.Last with { Data = data }).ConfigureAwait(false) is not { } transaction)
            {
                return true;
            }

            SigningOutcome signing = await signer.SignAsync(transaction.SigningMessage(), cancellationToken).ConfigureAwait(false);
            if (signing is not SigningOutcome.Signed signed)
            {
                _alarms.Add(new LaneAlarm.NotSigned(signer.Address, ((SigningOutcome.Failed)signing).Message));
                return true;
            }

            Hash256 hash = transaction.With(signed.Signature).Hash;
            return await SaveAsync(current => current.With(PublicationLane.Signed(lane, nonce, hash, signed.Signature, data))).ConfigureAwait(false);
        }

        private async Task<bool> SendAsync(IL1Signer signer, ulong nonce)
        {
            LaneState lane = _ledger.LaneOf(signer.Address);
            LaneItem item = lane.Items.First(item => item.Nonce == nonce);
            if (item.Last.Hash is not { } hash || await TransactionAsync(item, item.Last).ConfigureAwait(false) is not { } transaction)
            {
                return true;
            }

            SignedL1Transaction raw = transaction.With(item.Last.Signature);
            L1Result<SendOutcome> result = await owner._client.SendAsync(raw.Raw.Memory, cancellationToken).ConfigureAwait(false);
            if (!result.TryGet(out SendOutcome? outcome, out L1Failure? failure))
            {
                // It may have arrived; the next look tells.
                _failure = failure;
                return true;
            }

            (LaneState after, LaneAlarm? alarm) = PublicationLane.Sent(lane, nonce, hash, view.Head.Number, outcome);
            if (alarm is not null)
            {
                _alarms.Add(alarm);
            }

            return lane.Items.AsSpan().SequenceEqual(after.Items.AsSpan()) || await SaveAsync(current => current.With(after)).ConfigureAwait(false);
        }

        /// <summary>The transaction of an attempt; null where its blobs are gone.</summary>
        private async Task<L1Transaction?> TransactionAsync(LaneItem item, LaneAttempt attempt)
        {
            BlobSidecar sidecar;
            if (attempt.IsCancel)
            {
                sidecar = owner._cancelBlob.Value;
            }
            else if (await owner.Queue.FindAsync(item.Job.Checkpoint, cancellationToken).ConfigureAwait(false) is { } payload)
            {
                sidecar = await SidecarAsync(item.Job.Checkpoint, payload).ConfigureAwait(false);
            }
            else
            {
                _alarms.Add(new LaneAlarm.PayloadMissing(item.Job.Slot));
                return null;
            }

            Address publisher = _ledger.Lanes.First(lane => lane.Items.Any(own => own.Job.Checkpoint == item.Job.Checkpoint && own.Nonce == item.Nonce)).Publisher;
            return new L1Transaction
            {
                ChainId = owner._options.ChainId,
                Nonce = item.Nonce,
                MaxPriorityFeePerGas = attempt.Fees.Tip,
                MaxFeePerGas = attempt.Fees.FeeCap,
                MaxFeePerBlobGas = attempt.Fees.BlobFeeCap,
                GasLimit = attempt.IsCancel ? CancelGas : item.Job.GasLimit,
                To = attempt.IsCancel ? publisher : owner._options.Rollup,
                Data = attempt.Data,
                Sidecar = sidecar,
            };
        }

        private async Task<BlobSidecar> SidecarAsync(Hash256 publication, PublicationPayload payload)
        {
            if (!owner._sidecars.TryGetValue(publication, out BlobSidecar? sidecar))
            {
                sidecar = await BlobSidecarBuilder.BuildAsync(payload.OwnBlobs, cancellationToken).ConfigureAwait(false);
                owner.Keep(publication, sidecar);
            }

            return sidecar;
        }
    }
}
