using System.Collections.Concurrent;
using System.Globalization;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Silo.Archiving;

/// <summary>A node's use of its archive: it keeps the blobs and the locks there. Thread-safe.</summary>
/// <remarks>Only lock votes and locks wait for the archive, and nothing does once it is known to be away.</remarks>
internal sealed class NodeArchive : ILockArchive, IBlobStore
{
    private const int BlobsAtOnce = 16;

    /// <summary>A lock stays for so many slots after L1 has settled it: on Ethereum, well past finality.</summary>
    private const ulong SlotsKept = 50;

    /// <summary>A blob is read until its checkpoint is proven. Until then the node needs no archive.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(1);

    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly FolderStore _local;
    private readonly BlobOutbox _outbox;
    private readonly AlarmRegistry _alarms;
    private readonly TimeSpan _period;
    private readonly string _lockFolder;

    // The slot of each lock that the archive has, by the name of its file.
    private readonly ConcurrentDictionary<string, ulong> _locks = [];

    // A silo of a cluster takes the lease while its loops already run.
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isAway;

    // A full archive may still renew the lease.
    private volatile bool _isRefusing;
    private long _unreadableUntil;

    /// <param name="store">The archive.</param>
    /// <param name="folder">The installation's folder there.</param>
    /// <param name="slot">The rollup's slot.</param>
    /// <param name="local">The data folder's blobs.</param>
    /// <param name="lease">Null for a node that signs nothing. It keeps no locks.</param>
    /// <param name="alarms">The node's alarms.</param>
    internal NodeArchive(
        ArchiveStore store, string folder, TimeSpan slot, FolderStore local, ArchiveLease? lease, AlarmRegistry alarms)
    {
        (Store, Lease, _local, _alarms) = (store, lease, local, alarms);
        _outbox = new BlobOutbox(local, $"{local.Address}-to-archive");
        _outbox.Open();
        (_period, _lockFolder) = (lease?.Period ?? slot, $"{folder}/locks");
        if (lease is null)
        {
            _opened.SetResult();
        }
    }

    internal static AlarmKind NotArchived { get; } = new(
        "blobs-not-archived",
        AlarmSeverity.Degraded,
        "Check the archive (--blobs), and delete damaged blobs from it. While it is away, a node with validators locks "
        + "nothing, posts each checkpoint at once, and cannot restart.");

    internal ArchiveStore Store { get; }

    internal ArchiveLease? Lease { get; }

    /// <summary>The node's blobs: those of the data folder, and behind them those of the archive.</summary>
    internal IBlobStore Blobs => new BlobStorePair(_outbox, this);

    /// <summary>Whether the lease or a write has failed, and neither has succeeded since.</summary>
    internal bool IsAway => _isAway || _isRefusing || !IsOpen;

    /// <summary>Leases and files have the machine's time, also where the chain has a clock of its own.</summary>
    private static TimeProvider Time => TimeProvider.System;

    private bool IsOpen => _opened.Task.IsCompleted;

    public async Task<bool> KeepAsync(LockedBlobs blobs, CancellationToken token) => Lease is null
        || (!IsAway && await TryAsync(() => SendAsync([.. blobs.VersionedHashes], token)).ConfigureAwait(false));

    public async Task<bool> KeepAsync(LockCertificate held, CancellationToken token) =>
        Lease is null || _locks.ContainsKey(NameOf(held))
        || (!IsAway && await TryAsync(() => WriteAsync(held, token)).ConfigureAwait(false));

    Task IBlobStore.PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken) =>
        Store.WithinAsync(Patience, Time, ended => Store.PutAsync(name, content, ended), cancellationToken);

    /// <remarks>After a failure it fails at once for a while, so that readers go on to L1 and peers.</remarks>
    async Task<Bytes?> IBlobStore.GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken)
    {
        if (_isAway || Time.GetTimestamp() < Volatile.Read(ref _unreadableUntil))
        {
            throw new IOException("the archive (--blobs) is away");
        }

        try
        {
            return await Store.WithinAsync(
                _period * 2, Time, ended => Store.GetAsync(name, maxLength, ended), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (StorageException)
        {
            Volatile.Write(
                ref _unreadableUntil, Time.GetTimestamp() + (long)(_period.TotalSeconds * Time.TimestampFrequency));
            throw;
        }
    }

    /// <summary>Takes the lease, and then learns which locks the archive has.</summary>
    /// <exception cref="StorageException">Another copy runs, or the archive fails or is not this one's.</exception>
    internal async Task OpenAsync(ILeaseMarks marks, string dataFolder, CancellationToken token)
    {
        await Lease!.TakeAsync(marks, FolderMarks.HasUsedArchive(dataFolder), token).ConfigureAwait(false);
        FolderMarks.NoteArchive(dataFolder);
        foreach (string name in await Store
            .WithinAsync(Patience, Time, ended => Store.ListAsync(_lockFolder, ended), token).ConfigureAwait(false))
        {
            // A killed writer of a folder leaves its draft.
            if (name.Split('-') is [var slot, var checkpoint] && Hash256.TryParse(checkpoint, null, out _)
                && ulong.TryParse(slot, CultureInfo.InvariantCulture, out ulong number))
            {
                _locks[name] = number;
            }
        }

        _opened.TrySetResult();
    }

    /// <summary>Reads the locks that a replica may lack. It is part of a start, and fails as a start does.</summary>
    /// <param name="settled">The newest slot that L1 has settled.</param>
    /// <param name="held">The replica's locks.</param>
    /// <param name="token">Ends the wait. A failure of <see cref="OpenAsync"/> ends the process, and so this.</param>
    /// <returns>Each by the name of its file; null for a damaged one. Their signatures are not checked.</returns>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal async Task<List<(string Name, LockCertificate? Lock)>> ReadLocksAsync(
        ulong? settled, IEnumerable<LockCertificate> held, CancellationToken token)
    {
        await _opened.Task.WaitAsync(token).ConfigureAwait(false);
        List<(string, LockCertificate?)> found = [];
        foreach (string name in _locks.Where(one => !(one.Value <= settled)).Select(static one => one.Key)
            .Except(held.Select(NameOf)))
        {
            await ArchiveCheck.PatientlyAsync(() => ReadAsync(name), Refuse, token).ConfigureAwait(false);
        }

        return found;

        async Task ReadAsync(string name)
        {
            byte[]? file = await Store.WithinAsync(
                Patience,
                Time,
                ended => Store.ReadAsync($"{_lockFolder}/{name}", LockCertificate.MaxLength, ended),
                token).ConfigureAwait(false);
            if (file is not null)
            {
                found.Add((name, (LockCertificate.Decode(file) as Decoded<LockCertificate>.Ok)?.Value));
            }
        }
    }

    /// <summary>Renews the lease, sends what the archive lacks, and prunes both sides.</summary>
    internal IEnumerable<DutyLoop> Loops(ReplicaNode replica)
    {
        if (Lease is { } lease)
        {
            yield return DutyLoop.Every("renew-lease", _period, Time, token => RenewAsync(lease, token));
            yield return DutyLoop.Once(
                "watch-lease", async token => replica.Fail(await lease.Lost.WaitAsync(token).ConfigureAwait(false)));
        }

        yield return DutyLoop.Every("fill-archive", _period, Time, token => FillAsync(replica, token))
            with { WaitsFirst = true, Timeout = null };
        yield return DutyLoop.Every("prune-blobs", PruneInterval, Time, token => PruneAsync(replica, token))
            with { Alarm = NotArchived, Timeout = null };
    }

    private static string NameOf(LockCertificate held) => Invariant($"{held.Checkpoint.Slot}-{held.Checkpoint.Hash}");

    private static string CauseOf(IOException failure) => (failure as StorageException)?.Fault switch
    {
        StorageFault.DiskFull => "The archive is full.",
        StorageFault.AccessDenied => "The archive denies access, or does not exist.",
        StorageFault.VersionMismatch => "The archive has lost this node's lease. It may no longer be mounted.",
        StorageFault.Locked => "Another node with the same keys has taken the lease.",
        StorageFault.CorruptFile => "The lease in the archive is damaged.",
        _ => "The archive does not answer.",
    };

    private async Task RenewAsync(ArchiveLease lease, CancellationToken token)
    {
        try
        {
            await (IsOpen ? lease.RenewAsync(token) : Task.CompletedTask).ConfigureAwait(false);
            _isAway = false;
            _alarms.Clear(NotArchived, "lease");
        }
        catch (StorageException failure)
        {
            _isAway = true;
            _alarms.Raise(NotArchived, CauseOf(failure), "lease", exception: failure);
        }
    }

    private async Task FillAsync(ReplicaNode replica, CancellationToken token)
    {
        if (!_isAway && IsOpen && await TryAsync(SendAllAsync).ConfigureAwait(false))
        {
            _isRefusing = false;
            _alarms.Clear(NotArchived, "write");
        }

        async Task<bool> SendAllAsync()
        {
            foreach (LockCertificate held in Lease is null ? [] : replica.View.Locks)
            {
                _ = _locks.ContainsKey(NameOf(held)) || await WriteAsync(held, token).ConfigureAwait(false);
            }

            bool isWhole = true;
            foreach (Hash256[] names in _outbox.Waiting.Chunk(BlobsAtOnce))
            {
                isWhole &= await SendAsync(names, token).ConfigureAwait(false);
            }

            if (isWhole)
            {
                _alarms.Clear(NotArchived, "read");
            }

            return true;
        }
    }

    private async Task PruneAsync(ReplicaNode replica, CancellationToken token)
    {
        await _opened.Task.WaitAsync(token).ConfigureAwait(false);
        if (IsAway)
        {
            return;
        }

        foreach ((string name, _) in _locks.Where(one => one.Value + SlotsKept <= replica.View.SettledSlot))
        {
            await Store.WithinAsync(Patience, Time, ended => Store.DeleteAsync($"{_lockFolder}/{name}", ended), token)
                .ConfigureAwait(false);
            _locks.TryRemove(name, out _);
        }

        (_, IReadOnlyList<Hash256> kept) =
            await new BlobPruner(_local, this).PruneAsync(Time.GetUtcNow() - Retention, token).ConfigureAwait(false);
        _alarms.Update(
            NotArchived,
            kept.Count == 0 ? null : $"The archive has no intact copy of {kept.Count} blobs, first {kept[0]}.");
    }

    /// <returns>False if one of them is not intact here.</returns>
    private async Task<bool> SendAsync(Hash256[] names, CancellationToken token)
    {
        bool isWhole = true;
        ConcurrentBag<Hash256> unreadable = [];
        foreach (Hash256[] some in names.Chunk(BlobsAtOnce))
        {
            isWhole &= !(await Task.WhenAll(some.Select(CopyAsync)).ConfigureAwait(false)).Contains(false);
        }

        // The lease shows that the blobs went to the archive, and not to an empty mount point. A renewal before each
        // lock vote also keeps a second copy from voting, and leaves every copy without that checkpoint behind.
        await (Lease?.RenewAsync(token) ?? Task.CompletedTask).ConfigureAwait(false);
        Array.ForEach([.. names.Except(unreadable)], _outbox.Remove);
        return isWhole;

        async Task<bool> CopyAsync(Hash256 name)
        {
            Bytes? found;
            try
            {
                found = await _local.GetAsync(name, Kzg.BlobLength, token).ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                // The archive is not at fault, so it goes on taking other blobs and locks.
                unreadable.Add(name);
                string cause = $"The blob {name} in the data folder cannot be read.";
                _alarms.Raise(NotArchived, cause, "read", "Check the data folder's disk and rights.", failure);
                return false;
            }

            found ??= await ((IBlobStore)this).GetAsync(name, Kzg.BlobLength, token).ConfigureAwait(false);
            if (found is not { } content || !await BlobPruner.IsIntactAsync(content, name, token).ConfigureAwait(false))
            {
                return false;
            }

            await ((IBlobStore)this).PutAsync(name, content, token).ConfigureAwait(false);
            return true;
        }
    }

    private async Task<bool> WriteAsync(LockCertificate held, CancellationToken token)
    {
        string name = NameOf(held);
        await Store.WithinAsync(
            Lease!.Patience, Time, ended => Store.WriteAsync($"{_lockFolder}/{name}", held.Encode(), ended), token)
            .ConfigureAwait(false);

        // As for blobs. Whoever takes the lease after this renewal lists the lock.
        await Lease.RenewAsync(token).ConfigureAwait(false);
        _locks[name] = held.Checkpoint.Slot;
        return true;
    }

    private async Task<bool> TryAsync(Func<Task<bool>> use)
    {
        try
        {
            return await use().ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            Refuse(failure);
            return false;
        }
    }

    private void Refuse(IOException failure)
    {
        _isRefusing = true;
        _alarms.Raise(NotArchived, CauseOf(failure), "write", exception: failure);
    }
}
