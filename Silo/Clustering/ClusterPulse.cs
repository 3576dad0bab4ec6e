using System.Globalization;
using System.Text;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Time;
using Cloud.Storage;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Clustering;

/// <summary>Writes the cluster's record before the process joins, and then for each health check.</summary>
/// <param name="guard">Keeps the record.</param>
/// <param name="options">The process's options.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="members">Gives the cluster's members.</param>
/// <param name="checkpointed">Gives the slot of L1's newest checkpoint; null for none.</param>
/// <param name="isOwn">Whether this process has the key of a slot's proposer.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ClusterPulse(
    ClusterGuard guard,
    SiloOptions options,
    RollupSettings rollup,
    Func<IEnumerable<ClusterMember>> members,
    Func<ulong?> checkpointed,
    Func<ulong, Task<bool>> isOwn,
    TimeProvider time,
    ILogger<ClusterPulse> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>When the cluster's storage opens: early, so that a process that is refused never is a member.</summary>
    internal const int StorageStage = ServiceLifecycleStage.RuntimeStorageServices;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    // The count of the record's writes, which shows a restore also when all processes were stopped for it.
    private readonly string _file = Path.Combine(options.DataFolder, "cluster-writes");

    // At the start the store said that nothing was signed from this slot on. Null if it did not know.
    private ulong? _silentFrom;
    private DateTimeOffset _joinedAt;
    private bool _hasFile = true;

    /// <summary>Whether validators can sign in this process.</summary>
    internal bool MaySign { get; init; } = true;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ClusterPulse), StorageStage + 1, _ => JoinAsync());

    /// <exception cref="ClusterFormatException">This process cannot work in the cluster's format.</exception>
    internal async Task JoinAsync()
    {
        ulong seen = 0;
        if (File.Exists(_file) && ulong.TryParse(DurableFile.Read(_file), CultureInfo.InvariantCulture, out seen))
        {
            guard.Remember(seen);
        }

        // A process that was just stopped looks like one that runs, for a while.
        DateTimeOffset end = time.GetUtcNow() + ClusterRecord.Presence;
        while ((await guard.ReadAsync().ConfigureAwait(false)).FindEarlier(time.GetUtcNow()) is not null
            && time.GetUtcNow() < end)
        {
            await Task.Delay(Poll, time).ConfigureAwait(false);
        }

        bool isDoubtful = seen == 0 && await LacksWitnessAsync().ConfigureAwait(false);
        ClusterRecord record = await guard.WriteAsync(stored =>
        {
            DateTimeOffset now = time.GetUtcNow();
            return (isDoubtful ? stored.Doubt(Timetable.FirstUnsignedSlotAt(now)) : stored).Upgrade(now);
        }).ConfigureAwait(false);
        _joinedAt = time.GetUtcNow();
        _silentFrom = record.UnsignedFrom > record.SignFrom ? record.UnsignedFrom : null;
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
            if (checkpointed() is { } slot && slot >= _silentFrom && Timetable.AttestationDeadline(slot) < _joinedAt
                && await isOwn(slot).ConfigureAwait(false))
            {
                await guard.VerifyAsync(new($"it knows nothing of slot {slot}, which L1 has", _joinedAt))
                    .ConfigureAwait(false);
                _silentFrom = null;
            }

            record = await guard.WriteAsync(stored => Stamp(stored.Sweep(active, dead, time.GetUtcNow())))
                .ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            return StoreFault.Of(exception);
        }

        Keep(record.Writes);
        return FindLoss(record) ?? guard.Full ?? FindStranger(active, record);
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

    private ClusterRecord Stamp(ClusterRecord record) =>
        MaySign ? record with { UnsignedFrom = Timetable.FirstUnsignedSlotAt(time.GetUtcNow()) } : record;

    /// <summary>Whether keys may have signed, and no process runs that would notice an old copy of the store.</summary>
    private async Task<bool> LacksWitnessAsync()
    {
        // Only a new write shows that a process runs: it may have died with the database.
        ClusterRecord first = await guard.ReadAsync().ConfigureAwait(false);
        while (first.UnsignedFrom > 0 && first.IsFresh(time.GetUtcNow()))
        {
            await Task.Delay(Poll, time).ConfigureAwait(false);
            if ((await guard.ReadAsync().ConfigureAwait(false)).Writes > first.Writes)
            {
                return false;
            }
        }

        return first.UnsignedFrom > 0;
    }

    private StoreFault? FindLoss(ClusterRecord record)
    {
        ulong from = UnknownPast.SitOut(default, guard.SignFrom, Timetable.Timing.InclusionWindow).Flashblocks;
        return (Timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0) >= from ? null
            : record.IsDoubted ? new StoreFault(
                "may have been restored to an earlier time",
                $"the first process to start had lost its folder, so the validators propose nothing before slot {from}",
                "Wait. After a stop of all processes, first start one that has kept its data folder.")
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
