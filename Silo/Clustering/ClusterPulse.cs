using System.Globalization;
using System.Text;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Time;
using Cloud.Silo.Archiving;
using Cloud.Storage;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Clustering;

/// <summary>Writes the cluster's record before the process joins, and then for each health check.</summary>
/// <param name="guard">Keeps the record.</param>
/// <param name="options">The process's options.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="members">Gives the cluster's members.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ClusterPulse(
    ClusterGuard guard,
    SiloOptions options,
    RollupSettings rollup,
    Func<IEnumerable<ClusterMember>> members,
    TimeProvider time,
    ILogger<ClusterPulse> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>When the cluster's storage opens: early, so that a process that is refused never is a member.</summary>
    internal const int StorageStage = ServiceLifecycleStage.RuntimeStorageServices;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    // The count of the record's writes, which shows a restore also when all processes were stopped for it.
    private readonly string _file = Path.Combine(options.DataFolder, "cluster-writes");

    private bool _hasFile = true;
    private volatile bool _hasLease;

    /// <summary>Takes the archive's lease once the process is in the record; null for a process without one.</summary>
    internal Func<ILeaseMarks, CancellationToken, Task>? TakeLease { get; init; }

    /// <summary>Brings the stored states to this release's format. Several processes may run it at once.</summary>
    internal required Func<CancellationToken, Task> Migrate { get; init; }

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ClusterPulse), StorageStage + 1, JoinAsync);

    /// <exception cref="ClusterFormatException">This process cannot work in the cluster's format.</exception>
    internal async Task JoinAsync(CancellationToken token = default)
    {
        if (File.Exists(_file)
            && ulong.TryParse(DurableFile.Read(_file), CultureInfo.InvariantCulture, out ulong seen))
        {
            guard.Remember(seen);
        }

        // A process that was just stopped looks like one that runs, for a while.
        DateTimeOffset end = time.GetUtcNow() + ClusterRecord.Presence;
        while ((await guard.ReadAsync().ConfigureAwait(false)).FindEarlier(time.GetUtcNow()) is not null
            && time.GetUtcNow() < end)
        {
            await Task.Delay(Poll, time, token).ConfigureAwait(false);
        }

        if ((await guard.WriteAsync(stored => stored.Upgrade(time.GetUtcNow())).ConfigureAwait(false)).IsMigrating)
        {
            await Migrate(token).ConfigureAwait(false);
            await guard.WriteAsync(static stored => stored with { IsMigrating = false }).ConfigureAwait(false);
        }

        await (TakeLease?.Invoke(new ClusterMarks(guard), token) ?? Task.CompletedTask).ConfigureAwait(false);
        _hasLease = TakeLease is not null;
    }

    /// <summary>One check; not to be called again before it has ended.</summary>
    /// <returns>Null if all is well.</returns>
    internal async Task<StoreFault?> CheckAsync()
    {
        // A process is in the record before it is a member, so the record is read after the members.
        ClusterMember[] all = [.. members()];
        HashSet<string> dead = NamesOf(all, static status => status == SiloStatus.Dead);
        HashSet<string> active = NamesOf(all, static status => status is not (SiloStatus.Dead or SiloStatus.Joining));
        ClusterRecord record;
        try
        {
            record = await guard.WriteAsync(stored => Count(stored.Sweep(active, dead, time.GetUtcNow())))
                .ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            return StoreFault.Of(exception);
        }

        Keep(record.Writes);
        return FindLoss() ?? guard.Full ?? FindStranger(active, record);
    }

    private static HashSet<string> NamesOf(ClusterMember[] all, Func<SiloStatus, bool> counts) =>
        new(all.Where(member => counts(member.Status)).Select(static member => member.Name), StringComparer.Ordinal);

    private static StoreFault? FindStranger(HashSet<string> active, ClusterRecord record) =>
        active.FirstOrDefault(name => !record.Processes.ContainsKey(name)) is { } stranger
            ? new StoreFault(
                "is shared with a release that is too old",
                $"{stranger} has announced no format",
                "Stop that process, and upgrade it.") { IsBearable = true }
            : null;

    /// <summary>Only holders of the lease count, or a restored store could catch up with it unnoticed.</summary>
    private ClusterRecord Count(ClusterRecord record) =>
        _hasLease ? record with { Lease = record.Lease with { Count = record.Lease.Count + 1 } } : record;

    private StoreFault? FindLoss()
    {
        ulong from = UnknownPast.SitOut(default, guard.SignFrom, Timetable.Timing.InclusionWindow).Flashblocks;
        return (Timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0) >= from ? null
            : new StoreFault(
                "was restored to an earlier time",
                $"it has lost signatures, so the validators propose nothing before slot {from}",
                "Restart the processes if any has joined or left since that time. Replicate synchronously.");
    }

    private void Keep(ulong writes)
    {
        try
        {
            DurableFile.Write(_file, Encoding.ASCII.GetBytes(writes.ToString(CultureInfo.InvariantCulture)));
            _hasFile = true;
        }
        catch (StorageException exception)
        {
            if (_hasFile)
            {
                LogNotKept(logger, exception.Message);
            }

            _hasFile = false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "After a restart this process may not notice a restored database: {Reason}")]
    private static partial void LogNotKept(ILogger logger, string reason);
}
