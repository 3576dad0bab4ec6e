using System.Collections.Immutable;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Replica.Import;
using Cloud.Replica.Node;
using Cloud.Replica.Recovery;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Silo.Repair;

/// <summary>Decides what a node rebuilds, and stops the node for it. The next start does the rest.</summary>
/// <remarks>A stopped replica gives no verdict and builds nothing, so its validators sign no further block.</remarks>
internal sealed class NodeRepair : IDisposable
{
    /// <summary>The folders that a repair moves, and L1 fills again.</summary>
    internal static readonly ImmutableArray<string> Rebuildable =
        [ReplicaFolder.Name, "publications", StoredWatcher.FolderName];

    // So many processes in a row that ended abruptly and early may have met a page that LMDB cannot survive.
    private const int CrashesBeforeCheck = 2;

    private static readonly string[] SelfRepairing =
        [$"{ReplicaFolder.Name}/backfill", $"{ReplicaFolder.Name}/addresses"];

    private readonly string _dataFolder;
    private readonly TimeProvider _time;
    private readonly Action<string> _say;
    private readonly RepairLog _log;
    private readonly IDisposable _watch;
    private readonly Lock _gate = new();
    private StorageException? _damage;
    private ReplicaNode? _replica;
    private bool _isOver;

    internal NodeRepair(string dataFolder, TimeProvider time, Action<string> say)
    {
        (_dataFolder, _time, _say) = (dataFolder, time, say);
        _log = new RepairLog(dataFolder);
        _watch = StorageDamage.Watch(dataFolder, OnDamage);
    }

    /// <inheritdoc cref="RepairLog.Replaced"/>
    internal ImmutableArray<(string Folder, string Cause)> Replaced { get; private set; } = [];

    /// <summary>The folders of <see cref="Replaced"/>, newest first, for a node that is being opened.</summary>
    internal IEnumerable<string> FormerReplicas => _log.Replaced.Select(static former => former.Folder).Reverse();

    /// <summary>Its length counts the starts since a process last ended gracefully or ran for a while.</summary>
    private string StartsFile => Path.Combine(_dataFolder, "starts");

    /// <summary>Opens the node. Whatever is due or turns out to be damaged is set aside first.</summary>
    /// <exception cref="StorageException">The keys or the deployment are damaged, or repairs do not help.</exception>
    internal async Task<T> OpenAsync<T>(Func<Task<T>> open)
    {
        bool hasCrashed = new FileInfo(StartsFile) is { Exists: true, Length: >= CrashesBeforeCheck };
        while (true)
        {
            _log.SetAside(_time.GetUtcNow(), _say);
            _damage = null;
            try
            {
                foreach (string store in hasCrashed ? FolderCheck.FindStores(_dataFolder) : [])
                {
                    LmdbEnvironment.CheckPages(store, FolderCheck.RemedyOf(_dataFolder, store), long.MaxValue);
                }

                DurableFile.Write(StartsFile, new byte[hasCrashed || !File.Exists(StartsFile) ? 1 : 2]);

                // The host opens these later, when their repair would take another start.
                foreach (string store in SalvagedFolders.Names.Select(name => Path.Combine(_dataFolder, name)))
                {
                    LmdbEnvironment.CheckIfShort(store, FolderCheck.RemedyOf(_dataFolder, store));
                }

                return await open().ConfigureAwait(false);
            }
            catch (Exception failure) when (DamageOf(failure) is { } damage)
            {
                string folder = FolderOf(damage.File) ?? throw damage;
                if (!_log.TryRequest(CauseOf(damage), folder, _time.GetUtcNow()))
                {
                    throw TooOften(CauseOf(damage));
                }
            }
        }
    }

    /// <summary>Watches the node that <see cref="OpenAsync"/> has opened.</summary>
    internal void Attach(ReplicaNode replica)
    {
        StorageException? early;
        lock (_gate)
        {
            (_replica, early, Replaced) = (replica, _damage, _log.Replaced);
        }

        if (early is not null)
        {
            OnDamage(early);
        }
    }

    /// <summary>The replica has caught up with L1.</summary>
    /// <inheritdoc cref="RepairLog.Finish" path="/param"/>
    /// <returns>See <see cref="RepairLog.Unjudged"/>.</returns>
    internal ImmutableArray<(string Folder, ulong JudgedFrom)> Finish(DateTimeOffset obsoleteBefore, ulong judgedFrom)
    {
        lock (_gate)
        {
            if (!_isOver)
            {
                _log.Finish(obsoleteBefore, judgedFrom);
                Replaced = [];
            }

            return _log.Unjudged;
        }
    }

    /// <inheritdoc cref="RepairLog.FinishJudging"/>
    internal void FinishJudging(DateTimeOffset obsoleteBefore)
    {
        lock (_gate)
        {
            if (!_isOver)
            {
                _log.FinishJudging(obsoleteBefore);
            }
        }
    }

    /// <summary>The process has run for so long that its end says nothing about the files.</summary>
    internal void ForgetStarts() => File.Delete(StartsFile);

    /// <summary>L1 contradicts the replica.</summary>
    internal void OnContradiction(Contradiction found) => Stop(found.Cause, ReplicaFolder.Name, found.IsDivergence);

    /// <inheritdoc/>
    public void Dispose()
    {
        _watch.Dispose();
        lock (_gate)
        {
            _isOver = true;
        }

        if (File.Exists(StartsFile))
        {
            ForgetStarts();
        }
    }

    private StorageException? DamageOf(Exception failure) => failure.GetBaseException() switch
    {
        StorageException { Fault: StorageFault.CorruptFile } damage => damage,
        StateCorruptException { Folder: { } folder } state =>
            new StorageException(StorageFault.CorruptFile, folder, state.Rule, StorageRemedy.Rebuild, state),
        _ => _damage,
    };

    /// <summary>The repairable folder that holds a file; null for none.</summary>
    private string? FolderOf(string file) => Rebuildable.Concat(SalvagedFolders.Names)
        .FirstOrDefault(name => StorageDamage.IsIn(Path.Combine(_dataFolder, name), file));

    private void OnDamage(StorageException damage)
    {
        // These are built again while the chain goes on, or were set aside for their damage.
        if (SelfRepairing.Append(RepairLog.FolderName)
            .Any(name => StorageDamage.IsIn(Path.Combine(_dataFolder, name), damage.File)))
        {
            return;
        }

        lock (_gate)
        {
            _damage ??= damage;
            if (_replica is null)
            {
                return;
            }
        }

        // An open watcher empties its store by itself, and only when L1 can fill it again.
        if (FolderOf(damage.File) is { } folder and not StoredWatcher.FolderName)
        {
            Stop(CauseOf(damage), folder, isOnce: false);
        }
    }

    /// <param name="cause">A sentence.</param>
    /// <param name="folder">What to rebuild.</param>
    /// <param name="isOnce">Whether the same cause after a rebuild shows that the data was not at fault.</param>
    private void Stop(string cause, string folder, bool isOnce)
    {
        StorageException stop;
        lock (_gate)
        {
            if (_isOver || (isOnce && _log.Has(cause)))
            {
                return;
            }

            _isOver = true;
            try
            {
                stop = _log.TryRequest(cause, folder, _time.GetUtcNow())
                    ? new(StorageFault.CorruptFile, _dataFolder, cause, "The node restarts, and repairs this.")
                    : TooOften(cause);
            }
            catch (StorageException unwritable)
            {
                stop = unwritable;
            }
        }

        _replica!.Fail(stop);
    }

    private string CauseOf(StorageException damage) =>
        $"{Path.GetRelativePath(_dataFolder, damage.File)}: {damage.Rule}";

    private StorageException TooOften(string cause) => new(
        StorageFault.CorruptFile,
        _dataFolder,
        $"{cause} The node has repaired itself {RepairLog.MaxPerHour} times within an hour, and gives up.",
        $"Check the disk, the memory and the L1 endpoint. Then delete the folder {RepairLog.FolderName} and restart.");
}
