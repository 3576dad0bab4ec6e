using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Publishing;

/// <summary>Posts what is in the <see cref="Queue"/> with several keys: it chooses what is due and who pays, and a transaction manager for each key sends it. Safe for several threads; looks take turns.</summary>
/// <remarks>
/// The owner calls <see cref="TickAsync"/> at each new head, after a start before anything else, and after a publication was queued. Every intent is stored before it is signed and every hash
/// before it is sent. Whatever a crash or an exception leaves undone is decided again at the next look.
/// </remarks>
public sealed partial class Publisher : IDisposable
{
    // Two checkpoints with the most blobs, each of them in 21 transactions.
    private const int MaxSidecars = 42;

    /// <summary>What stays wrong whatever L1 does: posting would only cost.</summary>
    private static readonly ImmutableHashSet<string> LastingErrors =
    [
        "MalformedHeader", "NoBlobs", "SlotNotAfterTip", "DepositsGoBack", "NotProposer", "BadSignature", "NotPending", "AttestationIsGood", "BadOpening", "CheckpointMismatch",
    ];

    private readonly IL1Client _client;
    private readonly ImmutableArray<TransactionManager> _managers;
    private readonly PublisherOptions _options;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ConcurrentDictionary<Hash256, BlobSidecar> _sidecars = [];
    private readonly ConcurrentDictionary<Address, PublisherKeyStatus> _keys = [];
    private readonly FeeMarket _market;

    /// <summary>Makes a publisher.</summary>
    /// <param name="client">L1.</param>
    /// <param name="signers">Keys that pay, each used for nothing else, at least one.</param>
    /// <param name="store">Its memory.</param>
    /// <param name="options">The rollup, and how much to pay.</param>
    public Publisher(IL1Client client, IEnumerable<IL1Signer> signers, IPublicationStore store, PublisherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Queue = new PublicationQueue(store, options);
        _client = client;
        _market = new FeeMarket(client);
        _managers = [.. signers.Select(
            signer => new TransactionManager(client, signer, options.ChainId) { Sending = options.Sending })];
        ArgumentOutOfRangeException.ThrowIfZero(_managers.Length, nameof(signers));
        _options = options;
    }

    /// <summary>What has to get to L1.</summary>
    public PublicationQueue Queue { get; }

    /// <summary>How the keys stand, as of the last tick.</summary>
    public ImmutableArray<PublisherKeyStatus> Keys => [.. _managers.Select(manager => _keys.GetValueOrDefault(manager.Address) ?? new PublisherKeyStatus(manager.Address, default, 0, null))];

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
    private sealed partial class Look(Publisher owner, WatcherView view, PublicationLedger ledger, CancellationToken cancellationToken) : ILaneOwner
    {
        private readonly ImmutableArray<PublicationOutcome>.Builder _outcomes = ImmutableArray.CreateBuilder<PublicationOutcome>();
        private readonly ImmutableArray<LaneAlarm>.Builder _alarms = ImmutableArray.CreateBuilder<LaneAlarm>();
        private readonly Dictionary<Hash256, string> _refusals = [];
        private readonly HashSet<Hash256> _posted = [];
        private readonly HashSet<Hash256> _ready = [];

        /// <summary>Gas limits of what has no nonce yet, from estimates.</summary>
        private readonly Dictionary<Hash256, ulong> _estimates = [];
        private L1Failure? _failure;
        private bool _isConflict;
        private MarketFees _market;
        private PublicationLedger _ledger = ledger;

        private PublishingPolicy Policy => owner._options.Policy;

        public async Task<PublisherTick> RunAsync()
        {
            try
            {
                if (await HandOverAsync().ConfigureAwait(false))
                {
                    await PrepareAsync().ConfigureAwait(false);
                    await SimulateAllAsync().ConfigureAwait(false);
                    await CheckPostingsAsync().ConfigureAwait(false);
                    Dictionary<Address, ImmutableArray<PublicationJob>> shares = Share();
                    foreach (TransactionManager manager in owner._managers)
                    {
                        if (_failure is not null || _isConflict)
                        {
                            break;
                        }

                        await RunLaneAsync(manager, shares[manager.Address]).ConfigureAwait(false);
                    }
                }
            }
            catch (L1Exception exception)
            {
                // The lanes that have run have their outcomes and alarms all the same.
                _failure = exception.Failure;
            }

            return new PublisherTick(_outcomes.ToImmutable(), _alarms.ToImmutable(), _failure, _isConflict);
        }

        /// <summary>Reads prices and balances.</summary>
        private async Task PrepareAsync()
        {
            _market = await owner._market.ReadAsync(view.Head, hasBlobs: true, Policy.L1BlockTime, cancellationToken)
                .ConfigureAwait(false);
            owner._lastMarket = new(_market);
            foreach (TransactionManager manager in owner._managers)
            {
                UInt256 wei = await owner._client
                    .GetBalanceAsync(manager.Address, BlockTag.Of(view.Head.Number), cancellationToken)
                    .ConfigureAwait(false);
                Watch(manager.Address, wei, _ledger.LaneOf(manager.Address).Items.Count(item => item.Inclusion is null));
            }
        }

        /// <summary>Finds out which publications the contract has, would take, or would never take.</summary>
        private async Task SimulateAllAsync()
        {
            HashSet<Hash256> included = [.. _ledger.Lanes.SelectMany(lane => lane.Items).Where(item => item.Inclusion is { Succeeded: true }).Select(item => item.Job.Checkpoint)];
            HashSet<Hash256> begun = Begun();
            HashSet<Hash256> held = [];
            foreach (QueuedPublication queued in Timely.Where(static queued => queued.Part is null))
            {
                Hash256 checkpoint = queued.Job.Checkpoint;
                if (view.State.Find(checkpoint) is not null)
                {
                    _posted.Add(checkpoint);
                }
                else if (await IsHeldBackAsync(queued).ConfigureAwait(false))
                {
                    held.Add(checkpoint);
                }
                else if (!included.Contains(checkpoint) && ParentOf(queued) is not null
                    && view.Head.Timestamp + Policy.L1BlockTime >= queued.NotBefore && !Policy.HasExpired(queued.Job, view.Head))
                {
                    await SimulateAsync(queued, begun.Contains(checkpoint)).ConfigureAwait(false);
                }
            }

            // Blobs ahead of their checkpoint are good for nothing else, and the contract takes them at any time.
            foreach (QueuedPublication queued in Timely.Where(static queued => queued.Part is not null))
            {
                if (_posted.Contains(queued.Checkpoint))
                {
                    _posted.Add(queued.Job.Checkpoint);
                }
                else if (!held.Contains(queued.Checkpoint))
                {
                    _ready.Add(queued.Job.Checkpoint);
                }
            }

            // All parts cost the same, so one estimate serves them.
            QueuedPublication[] parts = [.. _ledger.Queue.Where(queued => queued.Part is not null
                && _ready.Contains(queued.Job.Checkpoint) && !begun.Contains(queued.Job.Checkpoint))];
            if (view.Head.Fork == L1Fork.Unknown && parts is [var first, ..]
                && await RequestOfAsync(first.Job, signed: null).ConfigureAwait(false) is { } request
                && await EstimateAsync(first, request.Data, request.Sidecar!.VersionedHashes).ConfigureAwait(false)
                    is { } gas)
            {
                Array.ForEach(parts, part => _estimates[part.Job.Checkpoint] = gas);
            }
        }

        /// <summary>Where the endpoint gives no estimate, the table of <see cref="JobOf"/> serves.</summary>
        private async Task<ulong?> EstimateAsync(QueuedPublication queued, Bytes data, ImmutableArray<Hash256> blobs) =>
            await owner._client.EstimateGasAsync(owner.CallOf(data, blobs), cancellationToken).OrNullAsync()
                .ConfigureAwait(false) is { } gas
                ? _estimates[queued.Job.Checkpoint] =
                    GasLimits.WithMargin(gas, isCreation: false, view.Head.Fork, view.Head.GasLimit)
                : null;

        /// <summary>A publication with the gas limit for the fork that L1 has now, not when it was queued.</summary>
        private PublicationJob JobOf(QueuedPublication queued)
        {
            int parts = queued.Part is null ? _ledger.Queue.Count(other => other.Part?.Checkpoint == queued.Checkpoint) : 0;
            ulong table = GasLimits.Of(view.Head.Fork).ForCheckpoint(parts, queued.InvalidateFirst is not null);
            ulong gas = Math.Max(table, _estimates.GetValueOrDefault(queued.Job.Checkpoint));
            return gas > queued.Job.GasLimit ? queued.Job with { GasLimit = gas } : queued.Job;
        }

        /// <summary>Publications with a transaction that the contract may still take.</summary>
        private HashSet<Hash256> Begun() => [.. _ledger.Lanes.SelectMany(lane => lane.Items).Where(item => item.Inclusion is not { Succeeded: false }).Select(item => item.Job.Checkpoint)];

        /// <summary>The checkpoint below, where the contract is ready for one on top of it.</summary>
        private PostedCheckpoint? ParentOf(QueuedPublication queued) => queued.InvalidateFirst is { } bad
            ? view.State.At(bad) is not null && view.State.At(bad - 1) is { } below && below.Record.PayloadHash == queued.Parent ? below : null
            : view.State.Pending.Record.PayloadHash == queued.Parent ? view.State.Pending
            : null;

        private async Task SimulateAsync(QueuedPublication queued, bool isBegun)
        {
            // Not even simulated: whoever sees the proposer's signature can post it.
            if (owner._options.Calls?.Refuse(view.State, queued.Job.Slot, queued.Job.Checkpoint, queued.Parent)
                is { } reserved)
            {
                _alarms.Add(new LaneAlarm.Refused(queued.Job.Slot, reserved));
                return;
            }

            if (await RequestOfAsync(queued.Job, signed: null).ConfigureAwait(false)
                is not { Data: var data, Sidecar.VersionedHashes: var blobs })
            {
                return;
            }

            CallOutcome outcome = await owner.SimulateAsync(data, blobs, view, cancellationToken).ConfigureAwait(false);
            if (outcome is not CallOutcome.Reverted reverted)
            {
                if (!isBegun)
                {
                    await EstimateAsync(queued, data, blobs).ConfigureAwait(false);
                }

                _ready.Add(queued.Job.Checkpoint);
                return;
            }

            ContractError? error = ContractArtifact.Rollup.Explain(reverted.Data);

            // Its other blobs are on their way.
            if (error?.Name == "BlobsNotPosted")
            {
                return;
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
        }

        /// <summary>Gives each publication that has no nonce yet to a key: one with nothing in flight first, then the one with the most money.</summary>
        private Dictionary<Address, ImmutableArray<PublicationJob>> Share()
        {
            Dictionary<Address, ImmutableArray<PublicationJob>> shares = [];
            HashSet<Hash256> begun = Begun();
            Dictionary<Address, int> load = [];
            foreach (TransactionManager manager in owner._managers)
            {
                shares[manager.Address] = [];
                load[manager.Address] = owner._keys[manager.Address].InFlight;
            }

            // Only one key's nonces keep postings of locked checkpoints in their order.
            Address? chainKey = _ledger.Lanes.FirstOrDefault(lane => lane.Items.Any(
                item => Chain.Transactions.Any(queued => queued.Job.Checkpoint == item.Job.Checkpoint)))?.Publisher;
            FeeBid bid = Policy.Suggest(_market);
            foreach (QueuedPublication queued in _ledger.Queue.Where(queued => !begun.Contains(queued.Job.Checkpoint)))
            {
                // What is over has to be reported, by whichever key.
                bool isMoot = _posted.Contains(queued.Job.Checkpoint) || Policy.HasExpired(queued.Job, view.Head);
                if (!isMoot && (!_ready.Contains(queued.Job.Checkpoint)
                    || (queued.Posting is null && Waits(queued.Job))))
                {
                    continue;
                }

                // A second transaction of a publication comes from the key of the first: its lane knows when it has ended.
                Address? former = _ledger.Lanes.FirstOrDefault(lane => lane.Items.Any(item => item.Job.Checkpoint == queued.Job.Checkpoint))?.Publisher;
                PublicationJob job = JobOf(queued);
                Address best = owner._managers
                    .Select(manager => manager.Address)
                    .OrderBy(address => address != former)
                    .ThenBy(address => owner._keys[address].Balance < PublicationLane.MaxCost(job, bid))
                    .ThenBy(address => load[address])
                    .ThenByDescending(address => owner._keys[address].Balance)
                    .First();
                best = isMoot || queued.Posting is null ? best : chainKey ??= best;
                shares[best] = shares[best].Add(job);
                load[best]++;
            }

            return shares;
        }

        private bool Waits(PublicationJob job) =>
            owner._market.Schedule is { } schedule && PostingChoice.Decide(job, view.Blocks, _market, schedule, Policy) is PostingDecision.Wait;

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

        private async Task RunLaneAsync(TransactionManager manager, ImmutableArray<PublicationJob> waiting)
        {
            LaneState before = _ledger.LaneOf(manager.Address);
            if (before.Items.IsEmpty && waiting.IsEmpty)
            {
                return;
            }

            ulong next = await owner._client
                .GetNonceAsync(manager.Address, BlockTag.Of(view.Head.Number), cancellationToken).ConfigureAwait(false);
            LaneView laneView = new(
                view.Head, view.FirmNumber, next, owner._keys[manager.Address].Balance, _market, [], [.. _posted],
                waiting)
            {
                PendingNonce = await ReadPendingNonceAsync(before, next).ConfigureAwait(false),
                OwnsKey = true,
            };
            LaneStep step = await manager.StepAsync(this, laneView, Policy, cancellationToken).ConfigureAwait(false);
            _alarms.AddRange(step.Alarms);
            _failure = step.Failure;
        }

        /// <summary>Only for a lane with parts or postings in flight. Where the node does not tell, they are sent again.</summary>
        private async Task<ulong> ReadPendingNonceAsync(LaneState lane, ulong next) =>
            _ledger.Queue.Any(static queued => queued is not { Part: null, Posting: null })
                && lane.Items.Any(item => item.Nonce >= next)
                ? await owner._client.GetNonceAsync(lane.Publisher, BlockTag.Pending, cancellationToken)
                    .OrDefaultAsync().ConfigureAwait(false)
                : 0;

        public LaneState LaneOf(Address key) => _ledger.LaneOf(key);

        /// <summary>Until it is final, which takes a hundred blocks, the contract's event says what the receipt would.</summary>
        public Inclusion? KnownInclusion(LaneItem item, Hash256 attempt) =>
            item.Inclusion is { Succeeded: true } && view.State.Find(LastCheckpointOf(item)) is { } posted
                && posted.Transaction == attempt
                ? new Inclusion(posted.Block.Number, posted.Block.Hash, Succeeded: true)
                : null;

        /// <summary>Everything is decided at one head: a newer block is for the next look.</summary>
        public bool Accepts(L1Receipt receipt) => receipt.BlockNumber <= view.Head.Number
            && (view.HashAt(receipt.BlockNumber) is not { } canonical || canonical == receipt.BlockHash);

        public async Task<bool> StoreAsync(LaneDecision decision)
        {
            LaneState before = _ledger.LaneOf(decision.State.Publisher);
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
                    // A lock's calldata takes kilobytes, and the history is written with each change.
                    ended.Add(PostingOf(checkpoint) is null ? record : record with
                    {
                        Attempts = [.. record.Attempts.Select(static attempt => attempt with { Data = default })],
                    });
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
                owner._withoutBlobs.TryRemove(record.Job.Checkpoint, out _);
                QueuedPublication gone = former.Queue.First(queued => queued.Job.Checkpoint == record.Job.Checkpoint);
                if (gone.Posting is null && !_ledger.Queue.Any(queued => queued.Checkpoint == gone.Checkpoint))
                {
                    await owner.Queue.RemoveAsync(gone.Checkpoint, cancellationToken).ConfigureAwait(false);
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

        public Task<L1Request?> RequestOfAsync(LaneItem item) => RequestOfAsync(item.Job, item);

        private async Task<L1Request?> RequestOfAsync(PublicationJob job, LaneItem? signed)
        {
            QueuedPublication? queued = _ledger.Queue.FirstOrDefault(queued => queued.Job.Checkpoint == job.Checkpoint);
            if (queued?.Posting is { } posting)
            {
                return await RequestOfAsync(job.Checkpoint, posting).ConfigureAwait(false);
            }

            if (await owner.Queue.FindAsync(queued?.Checkpoint ?? job.Checkpoint, cancellationToken)
                .ConfigureAwait(false) is not { } payload)
            {
                _alarms.Add(new LaneAlarm.PayloadMissing(job.Slot));
                return null;
            }

            PostedCheckpoint? parent = queued is null ? null : ParentOf(queued);
            PostingCall call = payload.CallOn(parent?.Record.BlobsHash ?? default);
            int part = queued?.Part?.Index ?? 0;

            // Where the parent is out of the chain at present, the calldata of the attempt before names the one that it had.
            Bytes data = part > 0 || parent is not null ? call.CalldataOf(part)
                : signed?.Attempts.LastOrDefault(attempt => !attempt.IsCancel && attempt.Hash is not null)?.Data ?? default;
            return data.IsEmpty
                ? null
                : await RequestOfAsync(job.Checkpoint, data, call.BlobsOf(part)).ConfigureAwait(false);
        }

        private async Task<L1Request> RequestOfAsync(Hash256 id, Bytes data, ImmutableArray<Bytes> blobs)
        {
            if (!owner._sidecars.TryGetValue(id, out BlobSidecar? sidecar))
            {
                sidecar = await owner._options.BuildSidecarAsync(blobs, cancellationToken).ConfigureAwait(false);
                owner.Keep(id, sidecar);
            }

            return new L1Request(owner._options.Rollup, data) { Sidecar = sidecar };
        }
    }
}
