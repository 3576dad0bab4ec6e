using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Watching;

/// <summary>The one watcher of L1 in a node. It stores what it reads, and serves all readers. Thread-safe.</summary>
/// <remarks>A step is on disk before a reader sees it. After a restart only newer blocks are read from L1.</remarks>
public sealed class StoredWatcher : IDisposable
{
    /// <summary>The name of its folder in a data folder.</summary>
    public const string FolderName = "watcher";

    internal static readonly LmdbOptions Store = new()
    {
        Format = "preconf-cloud watcher 3",
        MapSize = 1L << 26,
        MaxDatabases = 2,

        // A commit that a power failure takes back is read from L1 again.
        SyncMode = LmdbSyncMode.Consistent,
        Remedy = "Stop the process and move the folder watcher out of the data folder. The next start reads it from "
            + "L1 again, which needs an endpoint with all blocks since the deployment, or since the node's "
            + "snapshot (--l1).",
    };

    private readonly IL1Client _l1;
    private readonly RecordStore _store;
    private readonly WatchLog _log;
    private readonly bool _isReadOnly;
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private TaskCompletionSource _polled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RollupWatcher? _watcher;
    private StorageException? _damage;
    private volatile bool _hasLoop;
    private volatile WatcherView? _lastView;

    private StoredWatcher(IL1Client l1, RecordStore store, WatcherOptions options, bool isReadOnly)
    {
        _isReadOnly = isReadOnly;
        _l1 = l1;
        _store = store;
        _log = new WatchLog(store, options);
        Options = options;
        Client = new StoredL1Client(l1, this);
    }

    /// <summary>L1, with the contract's logs answered from disk.</summary>
    public IL1Client Client { get; }

    /// <summary>Whether it has stored L1's events from the deployment on.</summary>
    public bool HasDeployment => Find(static log => log.Origin is null ? log.Place : null) is not null;

    internal WatcherOptions Options { get; }

    internal PostedCheckpoint Genesis => _log.Genesis.State.Proven;

    /// <summary>L1 as of the stored place; null unless that is L1's newest block.</summary>
    internal WatcherView? View { get; private set; }

    /// <summary>The newest <see cref="View"/> that there was; null before the first.</summary>
    internal WatcherView? LastView => _lastView;

    /// <summary>L1 blocks after the stored place, as of the last poll.</summary>
    internal ulong Behind { get; private set; }

    /// <summary>What kept the last poll from reading everything; null for nothing.</summary>
    internal L1Failure? Problem { get; private set; }

    /// <summary>Grows when the stored history turns out to be false, so that every reader must start again.</summary>
    internal int Generation { get; private set; }

    /// <summary>Whether a loop calls <see cref="PollAsync"/>. Without one, each reader polls for itself.</summary>
    internal bool HasLoop
    {
        get => _hasLoop;
        set => _hasLoop = value;
    }

    /// <summary>Completes when the running poll ends, or the next one if none runs.</summary>
    internal Task Polled => Volatile.Read(ref _polled).Task;

    /// <summary>Opens a folder, and creates it if it is missing. Nothing is asked of L1 yet.</summary>
    /// <param name="folder">A folder for this watcher alone.</param>
    /// <param name="l1">L1.</param>
    /// <param name="options">The rollup.</param>
    /// <returns>The watcher, to be disposed.</returns>
    /// <exception cref="StorageException">The folder is in use, or its file cannot be opened.</exception>
    public static StoredWatcher Open(string folder, IL1Client l1, WatcherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        StoredWatcher watcher = new(l1, RecordStore.Open(folder, Store), options, isReadOnly: false);
        try
        {
            _ = watcher.Find(static log =>
            {
                log.Load();
                return log.Place;
            });
            return watcher;
        }
        catch
        {
            watcher.Dispose();
            throw;
        }
    }

    /// <summary>Opens the folder of a node in another process, as the source of a <see cref="LogArchive"/>.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="l1">L1.</param>
    /// <param name="options">The rollup.</param>
    /// <returns>The watcher, which must not be polled, to be disposed.</returns>
    /// <exception cref="StorageException">The folder's file cannot be opened.</exception>
    public static StoredWatcher OpenReadOnly(string folder, IL1Client l1, WatcherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new(l1, RecordStore.Open(folder, Store with { IsReadOnly = true }), options, isReadOnly: true);
    }

    /// <summary>Waits for a poll that begins after this call: it sees every block that L1 has now.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Completes when that poll has ended.</returns>
    public async Task WaitForPollAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        Task next = Polled;
        _turn.Release();
        await next.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stores the next range of the events before a snapshot, going back to the deployment.</summary>
    /// <param name="archive">Where to look for a range that L1 no longer serves; null for nowhere.</param>
    /// <param name="reader">Reads a checkpoint whose calldata does not show its header; null for none.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Whether there was such a range. One caller at a time.</returns>
    internal Task<bool> ReadEarlierAsync(
        LogArchive? archive, CheckpointReader? reader, CancellationToken cancellationToken) =>
        new EarlierEvents(_l1, this, archive, reader).ReadAsync(cancellationToken);

    /// <summary>Has the events before a snapshot read again, since one of them is missing or false.</summary>
    public void ForgetEarlier() => _ = Find(static log =>
    {
        log.ReopenGap();
        return log;
    });

    /// <summary>Finds a checkpoint of any age on disk.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>The one that was posted last under that number; null for none.</returns>
    public CheckpointTrace? FindCheckpoint(ulong number) => Find(log => log.FindCheckpoint(number) is { } posted
        ? new CheckpointTrace(posted, log.FindPosting(posted)?.BlobHashes ?? [], log.FindProof(number))
        : null);

    /// <inheritdoc/>
    public void Dispose()
    {
        _store.Dispose();
        _turn.Dispose();
    }

    /// <summary>Takes the stored place for <see cref="LastView"/>, as if the process had never stopped.</summary>
    internal void RecallView() => _lastView ??= Find(static log =>
        log.Place is { } place && log.RestoreNewest(place).Blocks is [_, ..] blocks
            ? WatcherView.Of([.. blocks], place.Finalized?.Number ?? 0)
            : null);

    /// <summary>Reads what is new on L1, and stores it.</summary>
    internal async Task PollAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            L1Failure? damage = await RepairAsync(cancellationToken).ConfigureAwait(false);
            L1Failure? gap = await ExtendBackAsync(cancellationToken).ConfigureAwait(false);

            // If the poll throws, the watcher is ahead of the disk. The next poll then resumes from the disk.
            RollupWatcher? watcher = _watcher ?? (damage is null ? Find(Resume) : null);
            _watcher = null;
            if (watcher is not null && await TryAdvanceAsync(watcher, cancellationToken).ConfigureAwait(false))
            {
                _watcher = watcher;
            }

            bool isDamaged = _watcher is null && watcher is not { IsOutdated: true };
            Problem = damage
                ?? (isDamaged ? new L1Failure.Unavailable($"{Describe(_damage!)} {_damage!.Remedy}") : watcher!.Problem)
                ?? gap;
        }
        finally
        {
            Interlocked.Exchange(ref _polled, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            _turn.Release();
        }
    }

    /// <summary>Uses the log under its lock. Damage gives null, and the next poll repairs it.</summary>
    internal T? Find<T>(Func<WatchLog, T?> use)
        where T : class
    {
        lock (_gate)
        {
            try
            {
                return use(_log);
            }
            catch (StorageException exception) when (exception.Fault == StorageFault.CorruptFile)
            {
                _damage = exception;
                return null;
            }
        }
    }

    internal PostingRecord? FindPosting(PostedCheckpoint posted) => Find(log => log.FindPosting(posted));

    /// <summary>The stored record, or as much as L1 shows; null if L1 fails or lacks the transaction.</summary>
    internal async Task<PostingRecord?> ReadPostingAsync(PostedCheckpoint posted, CancellationToken token) =>
        FindPosting(posted)
        ?? await PostingRecord.FetchAsync(Client, posted, token).OrDefaultAsync().ConfigureAwait(false);

    /// <summary>Stores a reader's own record, or deletes it for null. It is on disk when the call returns.</summary>
    internal void SetBookmark(Hash256 name, byte[]? value) => _ = Find(log =>
    {
        log.SetBookmark(name, value);
        _store.Sync();
        return log;
    });

    /// <summary>A range of the blocks below a checkpoint; null if the log lacks some, or that checkpoint.</summary>
    internal LogPart? Export(ulong from, ulong end, PostedCheckpoint last) => Find(log =>
    {
        // The owner of a read-only folder goes on writing, and may empty it while the range is read.
        if (!HasRange(log))
        {
            return null;
        }

        LogPart part = new(from, end, [.. log.ReadBlocks(from, end - 1).Where(static one => !one.Logs.IsEmpty)], []);
        ImmutableArray<PostingRecord> postings =
            [.. part.Checkpoints.DistinctBy(PostingRecord.IdOf).Select(log.FindPosting).OfType<PostingRecord>()];
        return HasRange(log) ? part with { Postings = postings } : null;

        bool HasRange(WatchLog stored)
        {
            if (_isReadOnly)
            {
                stored.ReadPlace();
            }

            return stored.Place is not null && (stored.Gap?.Below ?? 0) <= from
                && stored.FindCheckpoint(last.Number) == last;
        }
    });

    private RollupWatcher Resume(WatchLog log)
    {
        if (log.Place is not { } place)
        {
            return new RollupWatcher(_l1, Options) { TryRevokeStored = TryRevoke, Shelf = log.Deposits };
        }

        (RollupState state, List<WatchedBlock> blocks) = log.RestoreNewest(place);
        return new(_l1, Options, place, state, blocks) { TryRevokeStored = TryRevoke, Shelf = log.Deposits };
    }

    private bool TryRevoke(Revocations revoked, ulong kept) =>
        Find(log => log.TryRevoke(revoked, kept) ? log : null) is not null;

    /// <summary>Empties a damaged log, but only if L1 can fill it again. Readers keep their places and wait.</summary>
    private async Task<L1Failure?> RepairAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _damage) is not { } damage)
        {
            return null;
        }

        if (await RollupWatcher.ProbeHistoryAsync(_l1, Options, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            return new L1Failure.Unavailable(
                $"{damage.File}: {damage.Rule} The folder is read from L1 again once that works. {failure.Message}");
        }

        lock (_gate)
        {
            _log.Clear();
            (_watcher, _damage, View) = (null, null, null);
        }

        return new L1Failure.Unavailable($"{Describe(damage)} The folder is read from L1 again.");
    }

    /// <summary>Health shows this without a key. The store words damage itself, and the system all else.</summary>
    private static string Describe(StorageException failure) => failure.Fault == StorageFault.CorruptFile
        ? $"In the folder {FolderName}: {failure.Rule}"
        : $"The folder {FolderName} cannot be used: {PublicCause.Of(failure)}.";

    /// <summary>Empties a log that begins too late, but only if L1 can fill it again from an earlier block.</summary>
    private async Task<L1Failure?> ExtendBackAsync(CancellationToken cancellationToken)
    {
        if (Find(static log => log.BeginsTooLate ? log.Origin : null) is not { } origin)
        {
            return null;
        }

        if (await RollupWatcher.ProbeHistoryAsync(_l1, Options, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            return new L1Failure.Unavailable(
                $"The node needs L1's events from block {Options.StartBlock} on, and has them from block "
                + $"{origin.Next} on. {failure.Message} Or move replica and follower away, and start from a snapshot.");
        }

        lock (_gate)
        {
            _log.Clear();
            (_watcher, View) = (null, null);
        }

        return null;
    }

    private async Task<bool> TryAdvanceAsync(RollupWatcher watcher, CancellationToken cancellationToken)
    {
        ImmutableArray<WatchStep> steps =
            await watcher.PollAsync(cancellationToken).OrNullAsync().ConfigureAwait(false) ?? [];
        if (watcher.IsOutdated)
        {
            View = null;
            return false;
        }

        WatcherView? view = watcher.View;

        // L1 may expire these blocks before a reader has asked for their transactions.
        IEnumerable<PostedCheckpoint> posted = steps.OfType<WatchStep.Added>().SelectMany(static added =>
            PostedCheckpoint.In(added.Block.Header, added.Block.Events.Select(static found => found.Log)));
        List<PostingRecord> postings = view is null ? []
            : await FetchPostingsAsync(posted, cancellationToken).ConfigureAwait(false);
        return Find(log =>
        {
            if (steps is [.., WatchStep.Reorged { Ancestor.Hash.IsZero: true }])
            {
                log.Clear();
                Generation++;
            }
            else if (watcher.Place is { } place && (place != log.Place || !steps.IsEmpty))
            {
                if (log.Place is null && watcher.Origin is { } origin)
                {
                    log.Begin(origin);
                }

                log.Append(steps, postings, place);
            }

            (View, Behind) = (view, watcher.Behind);
            _lastView = view ?? _lastView;
            return log;
        }) is not null;
    }

    /// <summary>A transaction that cannot be had now is left to the readers, which report why.</summary>
    internal async Task<List<PostingRecord>> FetchPostingsAsync(
        IEnumerable<PostedCheckpoint> checkpoints, CancellationToken cancellationToken)
    {
        List<PostingRecord> postings = [];
        foreach (IGrouping<Hash256, PostedCheckpoint> sent in checkpoints.GroupBy(static posted => posted.Transaction))
        {
            if (await _l1.GetTransactionAsync(sent.Key, sent.First().Block.Hash, cancellationToken).OrDefaultAsync()
                .ConfigureAwait(false) is not { } transaction)
            {
                break;
            }

            postings.AddRange(PostingRecord.AllIn([transaction], sent));
        }

        return postings;
    }
}
