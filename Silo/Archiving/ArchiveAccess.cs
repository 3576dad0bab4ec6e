using Cloud.Duties.Alarms;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>Knows whether a node can use its archive, and raises the alarm while it cannot. Thread-safe.</summary>
/// <param name="store">The archive.</param>
/// <param name="lease">Null for a node that signs nothing.</param>
/// <param name="alarms">The node's alarms.</param>
internal sealed class ArchiveAccess(ArchiveStore store, ArchiveLease? lease, AlarmRegistry alarms)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    // A silo of a cluster takes the lease while its loops already run.
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _lacksLease;

    // A full archive may still renew the lease.
    private volatile bool _isRefusing;

    internal static AlarmKind NotArchived { get; } = new(
        "blobs-not-archived",
        AlarmSeverity.Degraded,
        "Check the archive (--blobs), and delete damaged blobs from it. While it is away, a node with validators locks "
        + "nothing, posts each checkpoint at once, and cannot restart.");

    /// <summary>Leases and files have the machine's time, also where the chain has a clock of its own.</summary>
    internal static TimeProvider Time => TimeProvider.System;

    internal ArchiveStore Store => store;

    internal ArchiveLease? Lease => lease;

    /// <summary>Completes once the node has its lease, if it needs one.</summary>
    internal Task Opened => lease is null ? Task.CompletedTask : _opened.Task;

    /// <summary>Whether the last renewal of the lease has failed.</summary>
    internal bool LacksLease => _lacksLease;

    /// <summary>Whether the lease or a write has failed, and neither has succeeded since.</summary>
    internal bool IsAway => _lacksLease || _isRefusing || !Opened.IsCompleted;

    internal void MarkOpen() => _opened.TrySetResult();

    /// <summary>Asks the store, and fails if it takes too long.</summary>
    internal Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken token) =>
        store.WithinAsync(Patience, Time, work, token);

    internal Task AskAsync(Func<CancellationToken, Task> work, CancellationToken token) =>
        store.WithinAsync(Patience, Time, work, token);

    internal async Task RenewAsync(CancellationToken token)
    {
        try
        {
            await (Opened.IsCompleted ? lease!.RenewAsync(token) : Task.CompletedTask).ConfigureAwait(false);
            _lacksLease = false;
            alarms.Clear(NotArchived, "lease");
        }
        catch (StorageException failure)
        {
            _lacksLease = true;
            alarms.Raise(NotArchived, CauseOf(failure), "lease", exception: failure);
        }
    }

    /// <summary>Writes all that the archive lacks, which is how it comes back after a failed write.</summary>
    internal async Task CatchUpAsync(Func<Task<bool>> writeAll)
    {
        if (!_lacksLease && Opened.IsCompleted && await TryAsync(writeAll).ConfigureAwait(false))
        {
            _isRefusing = false;
            alarms.Clear(NotArchived, "write");
        }
    }

    /// <summary>Gives false for a write that fails, and counts the archive as away.</summary>
    internal async Task<bool> TryAsync(Func<Task<bool>> use)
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

    internal void Refuse(IOException failure)
    {
        _isRefusing = true;
        alarms.Raise(NotArchived, CauseOf(failure), "write", exception: failure);
    }

    private static string CauseOf(IOException failure) => (failure as StorageException)?.Fault switch
    {
        StorageFault.DiskFull => "The archive is full.",
        StorageFault.AccessDenied => "The archive denies access, or does not exist.",
        StorageFault.VersionMismatch => "The archive has lost this node's lease. It may no longer be mounted.",
        StorageFault.Locked => "Another node with the same keys has taken the lease.",
        StorageFault.CorruptFile => "The lease in the archive is damaged.",
        _ => "The archive does not answer.",
    };
}
