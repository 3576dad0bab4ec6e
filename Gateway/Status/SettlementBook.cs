using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Replica.Node;
using Cloud.Settlement.Costs;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Status;

/// <summary>What the host's settlement knows: L1 as its watcher saw it last, the publisher's ledger, and the transactions that carry checkpoints. Empty where the host posts nothing.</summary>
internal sealed class SettlementBook : IDisposable
{
    private const int MaxPostings = 2048;
    private const int PostingsPerRefresh = 8;

    private const int MaxAlarms = 64;
    private static readonly TimeSpan AlarmLife = TimeSpan.FromMinutes(2);

    private readonly RollupL1? _l1;
    private readonly Publisher? _publisher;
    private readonly IPublisherSource? _cluster;
    private readonly IL1Client? _client;
    private readonly L1CostReader? _costs;

    // The reader of costs is not thread-safe, and decoding blobs takes a core. Anybody may ask for either.
    private readonly SemaphoreSlim _readingCost = new(1, 1);
    private readonly SemaphoreSlim _readingBlobs = new(1, 1);
    private readonly TimeProvider _time;
    private readonly Queue<Hash256> _order = [];
    private ImmutableArray<(DateTimeOffset At, LaneAlarm Alarm)> _alarms = [];
    private L1Failure? _failure;
    private Hash256 _toldHead;
    private SettlementSnapshot _present = SettlementSnapshot.Empty;
    private ulong _l1ChainId;

    /// <summary>Makes an empty book.</summary>
    /// <param name="services">Has the <see cref="RollupL1"/>, <see cref="Publisher"/> and <see cref="IL1Client"/> of the host, as far as it has them.</param>
    /// <param name="time">The clock.</param>
    public SettlementBook(IServiceProvider services, TimeProvider time)
    {
        _l1 = services.GetService<RollupL1>();
        _publisher = services.GetService<Publisher>();
        _cluster = services.GetService<IPublisherSource>();
        _client = services.GetService<IL1Client>();
        _time = time;
        Stakes = new StakeBook(_client, time);
        StakeLog = services.GetService<StakeLog>();
        if (_l1 is not null)
        {
            Address rollup = services.GetRequiredService<ReplicaNode>().Genesis.Rollup;
            _costs = new L1CostReader(_l1.Watcher.Client, rollup) { Watcher = _l1.Watcher };
            _l1.Alarmed += Note;
            _l1.Failed += failure => Volatile.Write(ref _failure, failure);
        }
    }

    /// <summary>What lately was wrong with a key, by the key that it is about; those that name none are about the first key.</summary>
    public ImmutableArray<(Address Publisher, LaneAlarm Alarm)> Alarms
    {
        get
        {
            DateTimeOffset since = _time.GetUtcNow() - AlarmLife;
            Address first = Present.Keys.IsEmpty ? default : Present.Keys[0].Publisher;
            return
            [
                .. _alarms.Where(noted => noted.At >= since).GroupBy(noted => noted.Alarm.Message, StringComparer.Ordinal).Select(group => (KeyOf(group.Last().Alarm) ?? first, group.Last().Alarm)),
            ];
        }
    }

    /// <summary>What the committee has at stake.</summary>
    public StakeBook Stakes { get; }

    /// <summary>What L1 has done to validators; null where the host follows none.</summary>
    internal StakeLog? StakeLog { get; }

    /// <summary>Why L1 could not be read, since the last time that it could.</summary>
    public L1Failure? Failure => Volatile.Read(ref _failure);

    /// <summary>Whether L1 has a new head since the last call.</summary>
    /// <returns>At most once for each head.</returns>
    public bool TakeChanged()
    {
        if (Present.View is not { } view || view.Head.Hash == _toldHead)
        {
            return false;
        }

        _toldHead = view.Head.Hash;
        return true;
    }

    /// <summary>The newest picture.</summary>
    public SettlementSnapshot Present => Volatile.Read(ref _present);

    /// <summary>L1 as the host follows it, seconds ahead of <see cref="Present"/>; null where it follows none.</summary>
    public RollupL1? L1 => _l1;

    /// <summary>Chain id of L1; 0 until it is known.</summary>
    public ulong L1ChainId => Volatile.Read(ref _l1ChainId);

    /// <summary>The least that L1 takes for a contradiction of a promise, in wei; null if it is not known.</summary>
    public UInt256? SlashableOf(Liability liability) => Stakes.SlashableOf(liability, Present.View?.State);

    /// <summary>Reads what is new.</summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Completes when <see cref="Present"/> shows it.</returns>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        if (_client is not null && _l1ChainId == 0
            && await _client.GetChainIdAsync(cancellationToken).OrNullAsync().ConfigureAwait(false) is { } id)
        {
            Volatile.Write(ref _l1ChainId, id);
        }

        WatcherView? view = _l1?.View;
        PublicationLedger ledger = _publisher is null ? PublicationLedger.Empty : await _publisher.ReadLedgerAsync(cancellationToken).ConfigureAwait(false);
        ImmutableArray<PublisherKeyStatus> keys = _cluster?.Keys ?? _publisher?.Keys ?? [];
        SettlementSnapshot before = Present;
        ImmutableDictionary<Hash256, L1Posting> postings = before.Postings;
        MarketFees? market = before.Market;
        if (view is not null && _client is not null)
        {
            postings = await ReadPostingsAsync(view, postings, cancellationToken).ConfigureAwait(false);
            if (before.View?.Head.Hash != view.Head.Hash)
            {
                Volatile.Write(ref _failure, null);
                market = await ReadMarketAsync(view, cancellationToken).ConfigureAwait(false) ?? market;
            }
        }

        Volatile.Write(ref _present, new(view, ledger, keys, postings, market) { ClusterLedger = _cluster?.Ledger });
    }

    /// <summary>The cost of a posting of any age; null if L1 does not give it.</summary>
    public Task<PostingCost?> ReadCostAsync(PostedCheckpoint posted, CancellationToken token) => InTurnAsync(
        _readingCost,
        () => _costs!.ReadAsync(posted, token).OrDefaultAsync(),
        token);

    /// <summary>A slot's checkpoint of any age, from its blobs; null if they cannot be read.</summary>
    public Task<CheckpointData?> ReadSlotAsync(ulong slot, CancellationToken token) => InTurnAsync(
        _readingBlobs, async () => (await _l1!.ReadSlotAsync(slot, token).ConfigureAwait(false))?.Data, token);

    /// <summary>Adds to a checkpoint that is on L1 what the watcher knows of it, and its cost if that is read.</summary>
    /// <param name="record">The checkpoint.</param>
    /// <param name="isProven">Whether the chain shows it as proven.</param>
    public void Describe(CheckpointRecord record, bool isProven)
    {
        if (_l1 is null || record is not { IsOnL1: true, Number: { } number })
        {
            return;
        }

        PostedCheckpoint? posted = _l1.View?.State.Find(record.Hash) ?? record.Posted ?? _l1.FindPosted(number);
        if (posted != record.Posted && posted?.Record.PayloadHash == record.Hash)
        {
            (record.Posted, record.LandedIn, record.Cost) = (posted, posted.Block, null);
        }

        if (record is { Cost: null, Posted: { } known }
            && Present.Postings.GetValueOrDefault(known.Transaction) is { } posting && posting.Block == known.Block)
        {
            record.Cost = posting.Cost;
        }

        if (isProven && record.ProvenIn is null
            && _l1.Watcher.Find(log => log.FindProof(number) is { } at ? log.FindBlock(at.Number)?.Header : null)
                is { } block)
        {
            record.ProvenIn = new L1BlockRef(block.Number, block.Hash);
            record.ProvenAt ??= ChainRecall.TimeOf(block.Timestamp);
        }
    }

    public void Dispose()
    {
        _readingCost.Dispose();
        _readingBlobs.Dispose();
    }

    private static async Task<T> InTurnAsync<T>(SemaphoreSlim turn, Func<Task<T>> read, CancellationToken token)
    {
        await turn.WaitAsync(token).ConfigureAwait(false);
        try
        {
            return await read().ConfigureAwait(false);
        }
        finally
        {
            turn.Release();
        }
    }

    private static Address? KeyOf(LaneAlarm alarm) => alarm switch
    {
        LaneAlarm.Unfunded unfunded => unfunded.Publisher,
        LaneAlarm.LowRunway low => low.Publisher,
        LaneAlarm.WrongKind wrong => wrong.Publisher,
        LaneAlarm.NotMined notMined => notMined.Publisher,
        LaneAlarm.NotSigned notSigned => notSigned.Publisher,
        _ => null,
    };

    private void Note(LaneAlarm alarm) => ImmutableInterlocked.Update(
        ref _alarms,
        static (known, added) => (known.Length >= MaxAlarms ? known.RemoveAt(0) : known).Add(added),
        (_time.GetUtcNow(), alarm));

    private async Task<ImmutableDictionary<Hash256, L1Posting>> ReadPostingsAsync(
        WatcherView view, ImmutableDictionary<Hash256, L1Posting> postings, CancellationToken cancellationToken)
    {
        int read = 0;
        for (int i = view.State.Checkpoints.Count - 1; i >= 0 && read < PostingsPerRefresh; i--)
        {
            Hash256 hash = view.State.Checkpoints[i].Transaction;
            if (hash.IsZero || (postings.TryGetValue(hash, out L1Posting? known) && known.Block == view.State.Checkpoints[i].Block))
            {
                continue;
            }

            read++;
            PostedCheckpoint posted = view.State.Checkpoints[i];
            if (await ReadCostAsync(posted, cancellationToken).ConfigureAwait(false) is not { } cost)
            {
                continue;
            }

            postings = postings.SetItem(hash, new L1Posting(posted.Block, cost));
            _order.Enqueue(hash);
            while (_order.Count > MaxPostings)
            {
                postings = postings.Remove(_order.Dequeue());
            }
        }

        return postings;
    }

    private async Task<MarketFees?> ReadMarketAsync(WatcherView view, CancellationToken cancellationToken) =>
        await _client!.GetPriorityFeeAsync(cancellationToken).OrNullAsync().ConfigureAwait(false) is { } tip
        && await _client.GetBlobBaseFeeAsync(cancellationToken).OrNullAsync().ConfigureAwait(false) is { } blob
            ? new MarketFees(view.Head.BaseFeePerGas, tip, blob)
            : null;
}
