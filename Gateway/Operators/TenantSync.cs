using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Keys;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Operators;

/// <summary>Runs the imports, keeps the gateway's copy of the keys current, and reports its usage.</summary>
internal sealed partial class TenantSync(
    ITenantStore store,
    KeyCache keys,
    UsageBook usage,
    KeyOptions keyOptions,
    ILogger<TenantSync> logger,
    AlarmRegistry? alarms = null,
    TenantImports? imports = null) : IDutyService
{
    // The store answers a watch at the next change. Asking again after this time is the poll behind that push.
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    // A silo's failover takes less.
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(15);

    private static readonly AlarmKind Unavailable = new(
        "tenants-unavailable",
        AlarmSeverity.Degraded,
        "Check the silos and the database. Until then this gateway serves the API keys that it knows.");

    // The clock of a local L1 stands still while the process starts and stops.
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly ImmutableArray<ITenantCommand> _imports =
        [.. imports?.Commands ?? [], .. AuditLog.ImportOf(keyOptions.AuditFile)];

    /// <inheritdoc/>
    /// <remarks>A gateway may start before any silo, so a failure here is tried again in the background.</remarks>
    public Task StartAsync(CancellationToken cancellationToken) => TryAsync(LoadAsync, cancellationToken);

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (usage.HasUnreported && await TryAsync(usage.SyncAsync, CancellationToken.None) is { } failure)
        {
            LogUnreported(failure.Message);
        }
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() => [Sync("keys", WatchAsync), Sync("usage", ReportAsync)];

    private static async Task<TenantStoreException?> TryAsync(
        Func<CancellationToken, Task> step, CancellationToken token)
    {
        try
        {
            await step(token);
            return null;
        }
        catch (TenantStoreException exception)
        {
            return exception;
        }
    }

    /// <summary>A step that succeeds has waited already, so only a failure is followed by a pause.</summary>
    private DutyLoop Sync(string subject, Func<CancellationToken, Task> step)
    {
        long worked = _time.GetTimestamp();
        TenantStoreException? failure = null;
        return new(
            new DutyKind($"sync-{subject}"),
            StepAsync,
            token => failure is null ? Task.CompletedTask : Task.Delay(RetryDelay, _time, token));

        async Task StepAsync(CancellationToken token)
        {
            failure = await TryAsync(step, token);
            if (failure is null)
            {
                worked = _time.GetTimestamp();
                alarms?.Clear(Unavailable, subject);
            }
            else if (_time.GetElapsedTime(worked) > AlarmAfter)
            {
                alarms?.Raise(Unavailable, $"The store of the {subject} does not respond.", subject, null, failure);
            }
        }
    }

    private async Task LoadAsync(CancellationToken token)
    {
        foreach (ITenantCommand import in _imports)
        {
            await store.ExecuteAsync(import, token);
        }

        await usage.SyncAsync(token);
        keys.Update(await store.ReadAsync(TenantConfig.Part, token));
    }

    private async Task WatchAsync(CancellationToken token)
    {
        keys.EndInvalid();
        long known = keys.Present.Version;
        if (!keys.IsLoaded)
        {
            await LoadAsync(token);
        }
        else if (await store.WatchAsync(TenantConfig.Part, known, WatchTimeout, token) is { } changed)
        {
            keys.Update(changed, known);
        }
        else
        {
            // A silo that stops answers at once.
            await Task.Delay(RetryDelay, _time, token);
        }
    }

    private async Task ReportAsync(CancellationToken token)
    {
        Task due = usage.Due.Next;
        if (store.IsShared || usage.HasUnreported)
        {
            await usage.SyncAsync(token);
        }

        await Pulse.WaitAsync(due, ReportInterval, _time, token);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The last usage of API keys was not stored: {Reason}")]
    private partial void LogUnreported(string reason);
}

/// <summary>What start-up code has the tenants' store import. Repeating the commands changes nothing.</summary>
internal sealed record TenantImports(ImmutableArray<ITenantCommand> Commands);
