using Cloud.Silo.Operating;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>Stops, starts and removals. A removal is a stop, after which the folder is set aside.</summary>
internal sealed partial class RollupFleet
{
    /// <summary>How often a stop drains a rollup that builds more while it stops.</summary>
    private const int MaxDrains = 5;

    /// <summary>The removed rollups, newest first.</summary>
    internal IEnumerable<RemovedRollup> Removed => SetAside.Where(static one => one.IsDeployed);

    private IEnumerable<RemovedRollup> SetAside => RemovedRollup.AllIn(_options.Folder);

    /// <summary>Waits until what a rollup has accepted is on L1, then stops it and takes it out.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="token">Gives up, as long as it has not been stopped; it runs on then.</param>
    /// <param name="mark">See <see cref="RequestMarks"/>.</param>
    internal Task<FleetChange> RemoveAsync(string name, CancellationToken token, string? mark = null) =>
        HaltAsync(name, new Halt(IsForced: false, Removes: true, mark, []), token);

    /// <summary>Stops a rollup at once and takes it out. Transactions that are not on L1 stay behind.</summary>
    internal Task<FleetChange> ForceRemoveAsync(string name, CancellationToken token, string? mark = null) =>
        HaltAsync(name, new Halt(IsForced: true, Removes: true, mark, []), token);

    /// <summary>Stops a rollup until <see cref="ResumeAsync"/>, also across restarts of the host.</summary>
    internal async Task<FleetChange> StopAsync(string name, bool isForced, CancellationToken token)
    {
        string[] effects = await ReadStopEffectsAsync(name, token).ConfigureAwait(false) ?? [];
        return await HaltAsync(name, new Halt(isForced, Removes: false, null, effects), token).ConfigureAwait(false);
    }

    /// <summary>Null where there is no such rollup.</summary>
    internal async Task<string[]?> ReadStopEffectsAsync(string name, CancellationToken token) =>
        Find(name) is { } rollup ? await StopEffects.ReadAsync(rollup, FreshL1, token).ConfigureAwait(false) : null;

    /// <summary>Starts a stopped rollup, and leaves any other as it is.</summary>
    internal Task<FleetChange> ResumeAsync(string name, CancellationToken token) => InTurnAsync(async () =>
    {
        if (Find(name) is not { } rollup)
        {
            return Missing(name);
        }

        if (rollup.State is HostedState.Stopped)
        {
            StopRecord.Delete(rollup.Folder);
            await rollup.DisposeAsync().ConfigureAwait(false);
            Host(name, rollup.Folder);
        }

        return new FleetChange.Done(name);
    }, token);

    /// <summary>The backup of a removed rollup, by its id, or of the newest with a name.</summary>
    internal Task<FleetChange> ReadRemovedAsync(string id, CancellationToken token) => InTurnAsync(
        () => Task.FromResult<FleetChange>(
            (Removed.FirstOrDefault(one => one.Id == id) ?? Removed.FirstOrDefault(one => one.Name == id)) is { } found
                ? Pack(found.Name, found.Folder, StopRecord.Load(found.Folder), StopRecord.LoadPool(found.Folder))
                : new FleetChange.Unknown(id)),
        token);

    private static FleetChange.Refused? RefuseHalted(HostedRollup rollup, SlotHold? hold) => rollup switch
    {
        // A late lock, another member's block or a restart came after the drain.
        { IsGuest: false, Replica: { } replica } when hold?.Replica != replica || !hold.MayLeave =>
            new($"The rollup {rollup.Name} built more blocks while stopping, so it runs on.", "Try again.")
            {
                WasOvertaken = true,
            },
        { TenantBackup.IsFinal: false } => new(
            $"The API keys and usage of the rollup {rollup.Name} could not be saved, so it runs on.",
            "Check the disk and the database, and try again. --force takes their last copy."),
        _ => null,
    };

    private RemovedRollup? FindSetAside(string name, string? mark) =>
        SetAside.FirstOrDefault(one => one.Name == name && RequestMarks.Has(one.Folder, mark));

    /// <summary>The answer for a request whose earlier attempt has brought a rollup; null for any other.</summary>
    private FleetChange? FindBrought(string? name, string? mark) => name is null ? null
        : RequestMarks.Has(FindCreation(name)?.Folder, mark) || RequestMarks.Has(Find(name)?.Folder, mark)
            ? new FleetChange.Done(name)

        // The name may be another customer's by now, so the answer must not describe its holder.
        : FindSetAside(name, mark) is not null ? new FleetChange.Refused(
            $"This request has brought the rollup {name}, which has been removed since.",
            "Send a new request, with another idempotency key.")
        : null;

    private async Task<FleetChange> HaltAsync(string name, Halt halt, CancellationToken token)
    {
        // The name may be another rollup's by now.
        if (FindSetAside(name, halt.Mark) is { } earlier)
        {
            return await ReadRemovedAsync(earlier.Id, token).ConfigureAwait(false);
        }

        for (int attempt = 1; Find(name) is { } rollup; attempt++)
        {
            FleetChange change = await DrainAndHaltAsync(rollup, halt, token).ConfigureAwait(false);
            if (change is not FleetChange.Refused { WasOvertaken: true } || attempt == MaxDrains)
            {
                return change;
            }
        }

        return Missing(name);
    }

    private async Task<FleetChange> DrainAndHaltAsync(HostedRollup rollup, Halt halt, CancellationToken token)
    {
        return rollup switch
        {
            { State: HostedState.Stopped } when !halt.Removes => new FleetChange.Done(rollup.Name),
            { State: HostedState.Stopped { Record.IsDrained: false } } when !halt.IsForced => new FleetChange.Refused(
                $"The rollup {rollup.Name} was stopped without a drain.", $"Start it first. {HostedRollup.Force}"),
            _ when halt.IsForced || rollup.State is HostedState.Stopped => await NowAsync(null).ConfigureAwait(false),
            { IsGuest: true } => await RefuseSeatedAsync(rollup, token).ConfigureAwait(false)
                ?? await rollup.RefuseUnreportedAsync(token).ConfigureAwait(false)
                ?? await NowAsync(null).ConfigureAwait(false),
            _ => await rollup.DrainAsync(NowAsync, token).ConfigureAwait(false),
        };

        Task<FleetChange> NowAsync(SlotHold? hold) => InTurnAsync(() => HaltNowAsync(rollup, halt, hold), token);
    }

    private async Task<FleetChange> HaltNowAsync(HostedRollup rollup, Halt halt, SlotHold? hold)
    {
        (string name, string folder) = (rollup.Name, rollup.Folder);
        if (Find(name) != rollup)
        {
            // This is not tried again, because the name may be another rollup's by now.
            return Find(name) is null
                ? Missing(name)
                : new FleetChange.Refused($"Another request has changed the rollup {name}.", "Try again.");
        }

        await rollup.DisposeAsync().ConfigureAwait(false);
        try
        {
            StopRecord? earlier = (rollup.State as HostedState.Stopped)?.Record;
            if (earlier is null && !halt.IsForced
                && await RefuseStoppedAsync(rollup, hold).ConfigureAwait(false) is { } refusal)
            {
                return refusal;
            }

            StopRecord stop = earlier
                ?? new(TimeProvider.System.GetUtcNow(), !halt.IsForced, rollup.Guest?.Signs == true, halt.Effects);
            HandedOverPool pool = stop.IsDrained && !halt.IsForced && !rollup.IsGuest
                ? (earlier is null ? HandedOverPool.Of(rollup.Replica, folder) : StopRecord.LoadPool(folder))
                : new(0, []);

            // First, since nobody could go on with a rollup that is removed without a backup.
            FleetChange done = halt.Removes ? Pack(name, folder, stop, pool) : new FleetChange.Done(name);
            await (rollup.Guest?.AbandonAsync(CancellationToken.None) ?? Task.CompletedTask).ConfigureAwait(false);
            stop.Save(folder, pool);
            if (halt.Removes)
            {
                RequestMarks.Add(folder, halt.Mark);
                RemovedRollup.SetAside(_options.Folder, folder, TimeProvider.System.GetUtcNow());
            }

            return done;
        }
        finally
        {
            // The folder says what becomes of the rollup, as it does after a crash.
            if (Directory.Exists(folder))
            {
                Host(name, folder);
            }
            else
            {
                _rollups.TryRemove(name, out _);
            }
        }
    }

    /// <summary>A guest's registration or repair may have begun while it stopped.</summary>
    private static async Task<FleetChange?> RefuseStoppedAsync(HostedRollup rollup, SlotHold? hold) =>
        (rollup.IsGuest
            ? await RefuseSeatedAsync(rollup, CancellationToken.None).ConfigureAwait(false) ?? rollup.RefuseInRepair()
            : null) ?? RefuseHalted(rollup, hold);

    private FleetChange.Removed Pack(string name, string folder, StopRecord? stop, HandedOverPool pool) => new(
        RollupHandover.Pack(
            folder, pool, stop?.IsDrained == true, text => _options.Progress?.Invoke($"{name}: warning: {text}")));

    /// <summary>Runs one change at a time. A damaged file or a full disk becomes its refusal.</summary>
    private async Task<FleetChange> InTurnAsync(Func<Task<FleetChange>> change, CancellationToken token)
    {
        await _changes.WaitAsync(token).ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        catch (StorageException exception)
        {
            return new FleetChange.Refused($"{Path.GetFileName(exception.File)}: {exception.Rule}", exception.Remedy);
        }
        finally
        {
            _changes.Release();
        }
    }

    /// <param name="IsForced">Whether nothing is drained or checked.</param>
    /// <param name="Removes">Whether the folder is set aside after the stop.</param>
    /// <param name="Mark">See <see cref="RequestMarks"/>.</param>
    /// <param name="Effects">See <see cref="StopEffects"/>.</param>
    private sealed record Halt(bool IsForced, bool Removes, string? Mark, string[] Effects);
}
