using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Gateway.Eth;
using Cloud.Grains.Interfaces;
using Cloud.L1.Client;
using Cloud.L1.Work;
using Cloud.Replica.Node;
using Cloud.Replica.Recovery;
using Cloud.Settlement.Rollups;
using Cloud.Silo;
using Cloud.Silo.Health;
using Cloud.Silo.Hosting;
using Cloud.Silo.Keys;
using Cloud.Silo.Operating;
using Cloud.Silo.Repair;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Fleet;

/// <summary>One rollup of a fleet: started, and started again where it fails, without the others noticing.</summary>
/// <param name="name">Its name.</param>
/// <param name="options">How it is set up.</param>
/// <param name="starts">Lets as many start at once as there are processors.</param>
/// <param name="l1">L1 without a cache, which only a guest needs.</param>
internal sealed class HostedRollup(string name, RollupHostOptions options, SemaphoreSlim starts, IL1Client? l1 = null)
    : IAsyncDisposable
{
    internal const string Force = "--force does not wait, and what is not on L1 can be lost.";

    private const int DrainSlots = 10;

    /// <summary>What the mempool still has after so many slots of a drain is handed over.</summary>
    private const int MempoolSlots = 4;

    private static readonly TimeSpan DrainPoll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan HurryInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan StartPatience = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _ended = new();
    private readonly Retries _retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1), TimeProvider.System);
    private (ulong ChainId, bool IsAdopted, Address Contract)? _stored;
    private volatile SiloValidatorKeys? _keys;
    private Task _life = Task.CompletedTask;
    private volatile HostedState _state = new HostedState.Starting();

    internal string Name => name;

    /// <summary>Its node, also after that has stopped; null before its first start.</summary>
    internal ReplicaNode? Replica { get; private set; }

    /// <summary>Its keys, usage and webhooks; null before its first start.</summary>
    internal ITenantStore? Tenants { get; private set; }

    /// <summary>What copies them into its folder; null before its first start.</summary>
    internal TenantBackup? TenantBackup { get; private set; }

    internal RollupHostOptions Options => options;

    internal string Folder => options.DataFolder;

    /// <summary>Its chain id, also while it does not run; null where its genesis cannot be read.</summary>
    internal ulong? ChainId => (_state as HostedState.Running)?.ChainId ?? (_stored ??= ReadStored())?.ChainId;

    /// <summary>Whether the rollup is another operator's, and so goes on without this node.</summary>
    internal bool IsGuest => (_stored ??= ReadStored())?.IsAdopted == true;

    /// <summary>A guest's newest run; null before the first.</summary>
    internal GuestNode? Guest { get; private set; }

    /// <summary>Null where its genesis cannot be read.</summary>
    internal Address? Contract => (_stored ??= ReadStored())?.Contract;

    /// <summary>Those of its newest run, registered or not.</summary>
    internal IEnumerable<Address> Validators =>
        (Guest?.Validators ?? []).Select(static one => one.Validator.Address).Union(_keys?.Known ?? []);

    internal HostedState State => _state;

    /// <summary>Where requests for it go; null while it does not run.</summary>
    internal Uri? Address => (_state as HostedState.Running)?.Address;

    private bool HasChain => Directory.Exists(Path.Combine(Folder, RollupNode.ReplicaFolder));

    internal void Start()
    {
        if (StopRecord.Load(Folder) is { } stop)
        {
            _state = new HostedState.Stopped(stop);
            return;
        }

        DutyLoop life = new(
            new DutyKind("host-rollup"), LiveAsync, token => Task.Delay(_retries.Failed(), TimeProvider.System, token));
        _life = NewRunner().RepeatAllAsync([life with { Timeout = null }], TimeProvider.System, _ended.Token);
    }

    /// <summary>Closes it to transactions and slots, waits until what it has built is on L1, and acts.</summary>
    /// <param name="drained">The action. If the rollup still runs after it, it is opened again.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What the action gives, or why it was not run.</returns>
    internal async Task<FleetChange> DrainAsync(
        Func<SlotHold?, Task<FleetChange>> drained, CancellationToken cancellationToken)
    {
        if (await AwaitReportsAsync(cancellationToken).ConfigureAwait(false) is { } early)
        {
            return early;
        }

        if (_state is not HostedState.Running running)
        {
            // A repair sets the chain aside, and leaves the log of promises.
            return HasChain || File.Exists(Path.Combine(Folder, RollupHost.PromiseFile))
                ? new FleetChange.Refused($"The rollup {name} does not run, so it cannot be drained.", Force)
                : await drained(null).ConfigureAwait(false);
        }

        // The publisher may be in another process. It is hurried until the rollup has stopped, which can take a while.
        using CancellationTokenSource over = new();
        DutyLoop hurry = DutyLoop.Every(
            "hurry-publisher",
            HurryInterval,
            TimeProvider.System,
            token => running.Grains.Publisher().Hurry().WaitAsync(token));
        Task hurrying = NewRunner().RepeatAllAsync([hurry], TimeProvider.System, over.Token);
        running.Admission?.Close();
        (ReplicaNode replica, long begin) = (Replica!, TimeProvider.System.GetTimestamp());
        try
        {
            await WaitAsync(MempoolSlots, () => !ReplicaBacklog.HasDue(replica)).ConfigureAwait(false);
            using SlotHold hold = running.HoldSlots();
            return await WaitAsync(DrainSlots, () => hold.MayLeave).ConfigureAwait(false)
                ? await drained(hold).ConfigureAwait(false)
                : new FleetChange.Refused(
                    $"What the rollup {name} has accepted did not reach L1 within {DrainSlots} slots.",
                    $"Run cloud doctor on it. {Force}");
        }
        finally
        {
            running.Admission?.Open();
            await over.CancelAsync().ConfigureAwait(false);
            await hurrying.ConfigureAwait(false);
        }

        // False if the drain has taken so many slots, or the rollup has stopped.
        async Task<bool> WaitAsync(int slots, Func<bool> isDone)
        {
            while (ReferenceEquals(_state, running)
                && TimeProvider.System.GetElapsedTime(begin) <= replica.Genesis.Timing.Slot * slots)
            {
                if (running.Admission?.IsDrained != false && isDone())
                {
                    return true;
                }

                await Task.Delay(DrainPoll, cancellationToken).ConfigureAwait(false);
            }

            return false;
        }
    }

    /// <summary>For a node that leaves without a drain. Null unless it may have lost promises left to report.</summary>
    internal async Task<FleetChange?> RefuseUnreportedAsync(CancellationToken token)
    {
        // A node that has promised nothing need not finish its first sync, which can take hours.
        if (new FileInfo(Path.Combine(Folder, RollupHost.PromiseFile)) is not { Exists: true, Length: > 0 })
        {
            return RefuseInRepair();
        }

        return await AwaitReportsAsync(token).ConfigureAwait(false)
            ?? RefuseInRepair()
            ?? (_state is HostedState.Running ? null : Unreported("does not run"));
    }

    /// <summary>The part of <see cref="RefuseUnreportedAsync"/> that its folder shows, also after its stop.</summary>
    internal FleetChange? RefuseInRepair() => RepairLog.IsOpen(Folder) ? Unreported("is in a repair") : null;

    /// <summary>Stops it. What is in its folder stays.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _life.ConfigureAwait(false);
        _ended.Dispose();
    }

    private FleetChange.Refused Unreported(string obstacle) => new(
        $"The node {name} {obstacle}, and has not reported the promises that it may have lost.",
        $"Try again later, or run cloud doctor on it. {Force}");

    /// <summary>Waits for its start, and for its reports of lost promises, which no other host can make.</summary>
    /// <returns>Why it must stay; null if it has reported, or does not run.</returns>
    private async Task<FleetChange?> AwaitReportsAsync(CancellationToken token)
    {
        long asked = TimeProvider.System.GetTimestamp();
        while (!_life.IsCompleted && (_state is HostedState.Starting
            || (_state is HostedState.Running && Replica!.LostPromiseReports != LostPromiseReports.Complete)))
        {
            if (_state is HostedState.Running && Replica!.LostPromiseReports == LostPromiseReports.AwaitHistory)
            {
                return new FleetChange.Refused(
                    $"The rollup {name} needs its old blocks to report the promises that it may have lost, and "
                    + $"{Replica.View.MissingBlocks} are still missing.",
                    $"Try again later. The alarm history-incomplete says if their restore is stuck. {Force}");
            }

            if (TimeProvider.System.GetElapsedTime(asked) > StartPatience)
            {
                return new FleetChange.Refused(
                    $"The rollup {name} is still being started.", $"Try again later. {Force}");
            }

            await Task.Delay(DrainPoll, token).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>False if the node stops first.</summary>
    private async Task<bool> AwaitOtherRoleAsync(GuestNode guest, RollupHost host)
    {
        Task stopped = host.Replica.Completion;
        TimeSpan slot = host.Deployment.Genesis.Timing.Slot;
        return await NewRunner().RepeatUntilAsync(
            "host-validator",
            async token => stopped.IsCompleted || await guest.StepAsync(host, token).ConfigureAwait(false),
            token => Task.WhenAny(stopped, Task.Delay(slot / 2, TimeProvider.System, token)),
            _ended.Token).ConfigureAwait(false) && !stopped.IsCompleted;
    }

    private DutyRunner NewRunner() => LoneRunner.Of(TimeProvider.System, (line, _) => options.Progress?.Invoke(line));

    private (ulong, bool, Address)? ReadStored()
    {
        try
        {
            return RollupDeployment.Load(Folder) is { } found
                ? (found.Genesis.Chain.ChainId, found.IsAdopted, found.Genesis.Rollup)
                : null;
        }
        catch (StorageException)
        {
            // Its start fails for the same reason, and reports it.
            return null;
        }
    }

    /// <summary>Runs it once, and keeps the cause of its end for the host's list.</summary>
    private async Task LiveAsync(CancellationToken ended)
    {
        string reason = "it has stopped";
        try
        {
            if (await RunAsync().ConfigureAwait(false))
            {
                return;
            }
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !ended.IsCancellationRequested)
        {
            reason = exception switch
            {
                RollupStartException start => $"{start.What} {start.Remedy}",
                StorageException storage => $"{storage.File}: {storage.Rule} {storage.Remedy}",
                _ => exception.GetBaseException().Message,
            };
        }

        _state = new HostedState.Failed(reason);
        options.Progress?.Invoke($"does not run: {reason}");
    }

    /// <returns>Whether it has stopped to take another role.</returns>
    private async Task<bool> RunAsync()
    {
        HostedTerms terms = HostedTerms.Load(Folder);
        GuestNode? guest = terms.Peers is null ? null : new(options, l1!);
        await (guest?.OpenAsync(_ended.Token) ?? Task.CompletedTask).ConfigureAwait(false);
        Guest = guest;
        RollupHostOptions own = terms.ApplyTo(options, guest?.Signs ?? true);

        // A new guest downloads a snapshot from its customer's peers, which must not hold up the others' starts.
        SemaphoreSlim? permits = guest is null || HasChain ? starts : null;
        RollupHost host;
        await (permits?.WaitAsync(_ended.Token) ?? Task.CompletedTask).ConfigureAwait(false);
        try
        {
            host = await RollupHost.StartAsync(own, _ended.Token).ConfigureAwait(false);
        }
        finally
        {
            permits?.Release();
        }

        await using (host.ConfigureAwait(false))
        {
            _retries.Succeeded();
            Replica = host.Replica;
            _keys = host.Node.Parts.Keys;
            Tenants = host.Services.GetRequiredService<ITenantStore>();
            TenantBackup = host.Services.GetRequiredService<TenantBackup>();
            RollupL1 settlement = host.Services.GetRequiredService<RollupL1>();
            _state = new HostedState.Running(
                host.Address,
                host.Deployment.Genesis.Rollup,
                host.ChainId,
                host.Services.GetService<AdmissionGate>(),
                host.Services.GetRequiredService<HealthCheckService>(),
                host.Services.GetRequiredService<RollupGrains>(),
                () => new SlotHold(host.Replica, settlement, Validators, host.Clock));
            options.Progress?.Invoke($"runs, chain id {host.ChainId}");
            if (HandedOverPool.Load(Folder) is { } pool)
            {
                int accepted = await pool.SubmitAsync(host.Replica, Folder, options.Progress, host.Clock, _ended.Token)
                    .ConfigureAwait(false);
                options.Progress?.Invoke($"accepted {accepted} of {pool.Transactions.Count} handed-over transactions");
            }

            if (guest is not null && await AwaitOtherRoleAsync(guest, host).ConfigureAwait(false))
            {
                _state = new HostedState.Starting();
                return true;
            }

            await host.Replica.Completion.WaitAsync(_ended.Token).ConfigureAwait(false);
            return false;
        }
    }
}
