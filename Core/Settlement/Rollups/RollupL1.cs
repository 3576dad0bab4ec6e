using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Duties;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Rollups;

/// <summary>The real L1: what the contract does by its events, and the loop of the <see cref="Publisher"/>.</summary>
/// <remarks>Its owner runs its <see cref="Loops"/>. Safe for several threads.</remarks>
public sealed partial class RollupL1 : IL1, IDisposable
{
    private const int PackedKept = 8;

    private readonly Publisher? _publisher;
    private readonly BlobArchive _blobs;
    private readonly RollupL1Options _options;
    private readonly TimeProvider _time;
    private readonly PollTimes _polls;
    private readonly StoredWatcher _watcher;
    private readonly string _folder;
    private readonly CheckpointReader _reader;
    private readonly PublicationPacker _packer;
    private readonly SemaphoreSlim _wake = new(0, 1);

    // L1's head at the last tick that went well, and at the last reading of a shared queue.
    private Hash256? _tickedAt;
    private Hash256? _queueReadAt;

    // Blobs that were packed here last. They are not decoded again when they land.
    private ImmutableList<Hash256> _packed = [];

    /// <summary>Joins the parts.</summary>
    /// <param name="client">L1.</param>
    /// <param name="publisher">Posts; ticked by nobody else. Null where this process only follows.</param>
    /// <param name="blobs">Reads blobs, and keeps those that are posted.</param>
    /// <param name="options">The rollup.</param>
    /// <param name="time">The clock.</param>
    public RollupL1(IL1Client client, Publisher? publisher, BlobArchive blobs, RollupL1Options options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        _folder = options.Folder ?? Directory.CreateTempSubdirectory("preconf-watcher").FullName;
        _watcher = StoredWatcher.Open(_folder, client, options.Watcher with { Time = time });
        if (options.StartsWithoutL1)
        {
            _watcher.RecallView();
        }

        _publisher = publisher;
        _blobs = blobs;
        _options = options;
        _time = time;
        _polls = new PollTimes(options.PollInterval, time);
        _reader = new CheckpointReader(_watcher, blobs, new SigningDomains(options.Context), options.Clock.EpochSlots);
        _packer = new PublicationPacker(_reader, options.Clock, options.ProvesEarly) { Calls = options.Calls };
        if (publisher is not null)
        {
            publisher.Queue.Queued += Wake;
        }
    }

    /// <summary>Told of everything that a person should look at.</summary>
    public event Action<LaneAlarm>? Alarmed;

    /// <summary>Told of what becomes of the publications that this process sends. What counts is what the contract says.</summary>
    public event Action<PublicationOutcome>? Published;

    /// <summary>Told of every failure of L1; what is safe goes on.</summary>
    public event Action<L1Failure>? Failed;

    /// <summary>L1 as it was seen last; null before the first look.</summary>
    public WatcherView? View => _watcher.LastView;

    /// <summary>The watcher, for the other readers of L1 in this process.</summary>
    public StoredWatcher Watcher => _watcher;

    /// <summary>Number of the last checkpoint that was read back for somebody whose chain lacks it; 0 before the first.</summary>
    public ulong LastReadBack { get; private set; }

    /// <summary>Whether <see cref="View"/> began as what was stored, because L1 did not answer at the start.</summary>
    internal bool StartedWithoutL1 => _options.StartsWithoutL1;

    /// <summary>Whether <see cref="View"/> is L1's newest block as of the last poll that L1 answered.</summary>
    internal bool HasReadL1 => _watcher.View is not null;

    /// <summary>L1 blocks that are still to be read before <see cref="View"/> is current.</summary>
    public ulong HistoryLeft => _watcher.View is null ? _watcher.Behind : 0;

    /// <summary>Polls L1 and publishes. These are two loops, so that L1 is followed while blobs are proven.</summary>
    internal DutyLoop[] Loops()
    {
        _watcher.HasLoop = true;
        bool hasMore = false;
        DutyLoop watch = new(
            new DutyKind("watch-l1"),
            async token => hasMore = await StepAsync(token).ConfigureAwait(false),
            token => hasMore ? Task.CompletedTask : _polls.NextAsync(token));
        if (_publisher is not { } publisher)
        {
            return [watch];
        }

        // It waits first, because the view from before the first poll may have been stored long ago.
        DutyLoop publish = new(new DutyKind("send-checkpoints"), token => PublishAsync(publisher, token), _wake.WaitAsync);
        return [watch, publish with { WaitsFirst = true }];
    }

    /// <summary>Looks at L1 once.</summary>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Whether there is more to read at once.</returns>
    public async Task<bool> StepAsync(CancellationToken cancellationToken = default)
    {
        await _watcher.PollAsync(cancellationToken).ConfigureAwait(false);
        if (_watcher.Problem is { } problem)
        {
            Failed?.Invoke(problem);
        }

        if (_watcher.View is null)
        {
            return _watcher.Problem is null && _watcher.Behind > 0;
        }

        Wake();
        return false;
    }

    /// <inheritdoc/>
    public async Task<PackingOutcome> PackAsync(CheckpointPublication publication, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(publication);
        if (View is not { } view)
        {
            return new PackingOutcome.Early("L1 was not read yet");
        }

        if (!publication.IsForLockVote && _options.Calls?.RefuseToSign(view, publication.Header) is { } reserved)
        {
            return new PackingOutcome.Refused(reserved);
        }

        RollupState state = publication.IsForLockVote ? StateForLocks(view) : view.State;
        PackingOutcome outcome = await _packer.PackAsync(publication, state, cancellationToken).ConfigureAwait(false);
        if (outcome is PackingOutcome.Packed packed && !await _blobs.KeepAsync(packed.VersionedHashes, packed.Request.Payload.Blobs, cancellationToken).ConfigureAwait(false))
        {
            Failed?.Invoke(new L1Failure.Unavailable(
                $"The blobs of slot {publication.Header.Slot} could not be stored. Check the data folder's disk."));
            outcome = packed with { IsKept = false };
        }

        if (outcome is PackingOutcome.Packed own)
        {
            Hash256 blobsHash = CheckpointRecord.HashOfBlobs(own.VersionedHashes.AsSpan());
            ImmutableInterlocked.Update(ref _packed, known => [.. known.TakeLast(PackedKept - 1), blobsHash]);
            if (own.VersionedHashes.Length > 1)
            {
                // Whoever posts a copy can spread the blobs over transactions, and hide their order from L1's readers.
                _ = await _blobs.KeepListAsync(own.VersionedHashes, cancellationToken).ConfigureAwait(false);
            }
        }

        return outcome;
    }

    /// <inheritdoc/>
    /// <remarks>Blocks that lie deep in history and change nothing are left out. Checkpoints that are proven at the newest block are taken as validly attested: their proof has shown it.</remarks>
    public async IAsyncEnumerable<L1Update> FollowAsync(L1BlockRef? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        WatchReader reader = new(_watcher, after);
        L1BlockRef? last = after;
        HashSet<PostedCheckpoint> mended = [];
        UnchallengedProofs proofs = new(_watcher, _reader);
        while (true)
        {
            Task polled = _watcher.Polled;
            ImmutableArray<WatchStep> steps =
                await reader.PollAsync(cancellationToken).ConfigureAwait(false);
            foreach (WatchStep step in steps)
            {
                if (await UpdateOfAsync(step, mended, cancellationToken).ConfigureAwait(false) is not { } told)
                {
                    reader.GoBackTo(last);
                    break;
                }

                yield return told is L1Update.Block block && last is { } before && block.Id.Number > before.Number + 1 ? block with { IsAfterGap = true } : told;
                last = told switch
                {
                    L1Update.Block added => added.Id,
                    L1Update.Reorged reorged => reorged.Ancestor,
                    _ => last,
                };
            }

            if (_options.HasVetoes && reader is { View: { } view, Problem: null } && view.Head.Hash == last?.Hash
                && await FindUnchallengedAsync(proofs, view, cancellationToken).ConfigureAwait(false) is { } final)
            {
                yield return final;
            }

            if (reader.Behind == 0 || reader.Problem is not null || steps.IsEmpty)
            {
                await (_watcher.HasLoop ? polled.WaitAsync(cancellationToken) : _polls.NextAsync(cancellationToken))
                    .ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    /// <remarks>Blobs do not carry the producers' signatures: the proposals have empty ones, and are as good as the checkpoint's certificate.</remarks>
    public async Task<ImmutableArray<ChunkProposal>?> ReadAsync(ulong number, CheckpointHeader header, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(header);
        if (FindPosted(number) is not { } posted || posted.Record.PayloadHash != header.Hash)
        {
            return null;
        }

        // It was judged when it was followed. Its parent and its committee may be forgotten since.
        switch (await _reader.ReadProvenAsync(posted, cancellationToken).ConfigureAwait(false))
        {
            case CheckpointReading.Readable readable:
                LastReadBack = number;
                return ChunksOf(readable.Data);
            case CheckpointReading.Unavailable unavailable:
                Failed?.Invoke(new L1Failure.Unavailable(unavailable.Message));
                throw new IOException(unavailable.Message);
            case CheckpointReading.Unreadable unreadable:
                throw new IOException($"Its blobs do not hold its data: {unreadable.Reason}");
            case var other:
                throw new InvalidOperationException($"Unknown reading {other}.");
        }
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<ChunkProposal>?> ReadLockedAsync(
        LockedBlobs blobs, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(blobs);
        return await _blobs.FindAsync(blobs.VersionedHashes, cancellationToken).ConfigureAwait(false) is { } stored
            && BlobFrame.Decode(stored).TryGet(out BlobFrame? frame, out _)
            && CheckpointData.FromFrame(frame).TryGet(out CheckpointData? data, out _)
                ? ChunksOf(data)
                : null;
    }

    /// <inheritdoc/>
    public async Task<bool> IsDataOfAsync(
        CheckpointHeader header, LockedBlobs blobs, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(header);
        ArgumentNullException.ThrowIfNull(blobs);
        ImmutableArray<Hash256> hashes = blobs.VersionedHashes;
        return View is { } view && StateForLocks(view) is var state && hashes.Length <= BlobFrame.MaxBlobs
            && await _blobs.FindAsync(hashes, cancellationToken).ConfigureAwait(false) is { } stored
            && await BackgroundWork.RunAsync(() => _packer.IsDataOf(header, stored, state), cancellationToken)
                .ConfigureAwait(false)
            && (hashes.Length == 1 || await _blobs.KeepListAsync(hashes, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Reads the checkpoint of a slot of any age from its blobs. Its attestations are not checked.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its number and content; null if L1 has none, or its blobs cannot be read.</returns>
    public async Task<(ulong Number, CheckpointData Data)?> ReadSlotAsync(
        ulong slot, CancellationToken cancellationToken = default) =>
        FindFrom(slot) is { } posted && posted.Record.Slot == slot
        && await _reader.ReadProvenAsync(posted, cancellationToken).ConfigureAwait(false)
            is CheckpointReading.Readable readable ? (posted.Number, readable.Data) : null;

    /// <summary>L1's first checkpoint of a slot of any age, or of a later one; null for none.</summary>
    internal PostedCheckpoint? FindFrom(ulong slot)
    {
        PostedCheckpoint? first = null;
        for ((ulong low, ulong high) = (1, View?.State.Pending.Number ?? 0); low <= high;)
        {
            ulong number = low + ((high - low) / 2);
            PostedCheckpoint? posted = FindPosted(number);
            (first, low, high) = posted?.Record.Slot >= slot ? (posted, low, number - 1) : (first, number + 1, high);
        }

        return first;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_publisher is not null)
        {
            _publisher.Queue.Queued -= Wake;
        }

        _wake.Dispose();
        _watcher.Dispose();
        if (_options.Folder is null && Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    /// <summary>The checkpoint that L1 has under a number, of any age; null for none, or without a view.</summary>
    internal PostedCheckpoint? FindPosted(ulong number) => View?.State is not { } state ? null
        : number >= state.Proven.Number ? state.At(number)
        : _watcher.Find(log => log.FindCheckpoint(number));

    /// <summary>The contract without a call that no longer keeps a locked checkpoint out.</summary>
    private RollupState StateForLocks(WatcherView view) =>
        _options.Calls?.FindOpen(view) is null ? view.State with { IsReserved = false } : view.State;

    private ImmutableArray<ChunkProposal> ChunksOf(CheckpointData data) =>
    [
        .. data.Chunks.Select(chunk => new ChunkProposal(_options.Context, chunk.Header, default, chunk.Transactions)),
    ];

    /// <summary>Does what is due after each poll of L1, and at once where something was queued.</summary>
    private async Task PublishAsync(Publisher publisher, CancellationToken cancellationToken)
    {
        bool isPublisher = _options.IsPublisher();
        WatcherView? view = View;

        // Around a handover, the former publisher can still queue a checkpoint.
        if (!isPublisher || (_options.SharesQueue && view?.Head.Hash != _queueReadAt))
        {
            publisher.Queue.Forget();
            _queueReadAt = isPublisher ? view?.Head.Hash : null;
        }

        // Once everything is in a block, what is left changes only with L1's head: balances and depths.
        if (isPublisher && view is not null
            && await ReadQueueAsync(publisher, cancellationToken).ConfigureAwait(false) is { } ledger
            && (view.Head.Hash != _tickedAt || !ledger.IsAllIncluded))
        {
            PublisherTick tick = await publisher.TickAsync(view, cancellationToken).ConfigureAwait(false);
            _tickedAt = tick is { Failure: null, IsConflict: false } ? view.Head.Hash : null;
            Tell(tick);
        }
    }

    /// <summary>Null while the store is away, which must not keep this process from following L1.</summary>
    private async ValueTask<PublicationLedger?> ReadQueueAsync(Publisher publisher, CancellationToken cancellationToken)
    {
        try
        {
            return await publisher.Queue.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            Failed?.Invoke(new L1Failure.Unavailable(
                $"Nothing is published, because the publisher's queue cannot be read: {PublicCause.Of(exception)}."));
            return null;
        }
    }

    private void Tell(PublisherTick tick)
    {
        if (tick.Failure is { } failed)
        {
            Failed?.Invoke(failed);
        }

        foreach (LaneAlarm alarm in tick.Alarms)
        {
            Alarmed?.Invoke(alarm);
        }

        foreach (PublicationOutcome outcome in tick.Outcomes)
        {
            Published?.Invoke(outcome);
        }
    }

    private void Wake()
    {
        try
        {
            _wake.Release();
        }
        catch (SemaphoreFullException)
        {
            // It is awake already.
        }
    }
}
