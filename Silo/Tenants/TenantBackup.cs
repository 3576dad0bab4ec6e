using System.Text.Json;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Keys;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Silo.Tenants;

/// <summary>Keeps a copy of the tenants' state in the data folder, where a backup or a move finds it.</summary>
/// <remarks>At the start it first restores each part that is newer in the file than in the grains.</remarks>
internal sealed class TenantBackup(ITenantStore store, string file, AlarmRegistry alarms, WebhookSeal seal)
    : IDutyService
{
    private const long ChangesAhead = 1_000_000;

    // Keys and webhooks are copied when they change, and the rest at this pace.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    // Shorter than the timeout of a grain call.
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private static readonly AlarmKind Stale = new(
        "tenants-not-copied",
        AlarmSeverity.Degraded,
        "Check the disk, the silos and the database. A backup that is taken now has older API keys and usage.");

    private TenantArchive? _unrestored = Load(file) is { } stored ? seal.Open(stored, file) : null;
    private TenantArchive? _written;

    /// <summary>Whether it has stopped, and the file has the state of that moment.</summary>
    public bool IsFinal { get; private set; }

    private static TimeProvider Time => TimeProvider.System;

    /// <summary>Reads the file, and leaves its webhooks encrypted; null where there is none.</summary>
    /// <exception cref="StorageException">It is damaged.</exception>
    public static TenantArchive? Load(string file)
    {
        try
        {
            return File.Exists(file) ? TenantArchive.Parse(DurableFile.Read(file)) : null;
        }
        catch (JsonException exception)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                file,
                "The file does not hold API keys, usage and webhooks.",
                "Take it from a backup. If this folder has run before, you can delete it: the node writes it again.",
                exception);
        }
    }

    /// <summary>
    /// Makes each key of a restored file that has more than the scope rpc wait for a rotation, because it may have
    /// been deleted since the backup. It keeps its limits and usage.
    /// </summary>
    /// <returns>The names of those keys.</returns>
    /// <exception cref="StorageException">The file is damaged, or cannot be written.</exception>
    public static string[] ForgetSecrets(string file) => Load(file) is { } archive ? WriteRestored(file, archive) : [];

    /// <summary>Takes into the file each part that is newer in another copy. Its keys count as restored ones.</summary>
    /// <returns>The names of the keys that wait for a rotation because of that.</returns>
    /// <exception cref="StorageException">The file is damaged, or cannot be written.</exception>
    public static string[] TakeNewer(string file, TenantArchive other)
    {
        if (Load(file) is not { } own)
        {
            return WriteRestored(file, other);
        }

        TenantArchive merged = (other.Queue.Version > own.Queue.Version ? other : own) with
        {
            Config = own.Config,
            SealedHooks = own.SealedHooks,
            Usage = Newer(own.Usage, other.Usage),
            Audit = Newer(own.Audit, other.Audit),
            Books = Newer(own.Books, other.Books),

            // A sponsor's key holds money, so none replaces another.
            Sponsor = own.Sponsor.State.Secret is { } secret && secret != other.Sponsor.State.Secret
                ? own.Sponsor
                : Newer(own.Sponsor, other.Sponsor),
        };

        // Each restore has added ChangesAhead to the version, so the remainder counts the real changes.
        long missed = (other.Config.Version % ChangesAhead) - (own.Config.Version % ChangesAhead);
        if (missed > 0)
        {
            return WriteRestored(file, merged with
            {
                Config = other.Config with { Version = own.Config.Version + missed },
                SealedHooks = other.SealedHooks,
            });
        }

        Write(file, merged);
        return [];

        static TenantArchive.Copy<T> Newer<T>(TenantArchive.Copy<T> one, TenantArchive.Copy<T> another)
            where T : class, ITenantState<T> => another.Version > one.Version ? another : one;
    }

    /// <inheritdoc/>
    /// <remarks>A gateway may start before any silo, so a failure here is tried again in the background.</remarks>
    public Task StartAsync(CancellationToken cancellationToken) => TryAsync(() => RestoreAsync(cancellationToken));

    /// <summary>The gateway has stopped by now, so this copy is complete, with the undelivered events.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        IOException? failure = await TryAsync(() => CopyAsync(withBacklog: true, CancellationToken.None));
        IsFinal = failure is null;
        Report(failure);
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        long copiedAt = Time.GetTimestamp();
        return [DutyLoop.Every("copy-tenants", Pause, Time, StepAsync)];

        async Task StepAsync(CancellationToken token)
        {
            IOException? failure = await TryAsync(async () =>
            {
                long known = _written?.Config.Version ?? -1;
                if (await store.WatchAsync(TenantConfig.Part, known, WatchTimeout, token) is not null
                    || Time.GetElapsedTime(copiedAt) >= Interval)
                {
                    await CopyAsync(withBacklog: false, token);
                    copiedAt = Time.GetTimestamp();
                }
            });
            Report(Time.GetElapsedTime(copiedAt) >= Interval ? failure : null);
        }
    }

    private static string[] WriteRestored(string file, TenantArchive archive)
    {
        // Nobody knows a secret with such a hash.
        TenantConfig config = archive.Config.State with
        {
            Keys = [.. archive.Config.State.Keys.Select(static key =>
                IsPrivileged(key) ? key with { Hash = KeyCache.HashOf(KeyCache.NewSecret()) } : key)],
        };

        // The node may have run after the backup, so its webhooks get reset, as after a crash.
        WebhookQueue queue = archive.Queue.State with { Through = DateTimeOffset.UnixEpoch };
        archive = archive with { Queue = archive.Queue with { State = queue } };

        // The grains of an old copy may be a few changes ahead of its file, which must win all the same.
        Write(file, archive with { Config = new(archive.Config.Version + ChangesAhead, config) });
        return [.. config.Keys.Where(IsPrivileged).Select(static key => key.Id)];

        static bool IsPrivileged(ApiKey key) => (key.Scopes & ~ApiScope.Rpc) != 0;
    }

    private static void Write(string file, TenantArchive archive) =>
        DurableFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(archive, TenantArchive.Json), isPrivate: true);

    private static async Task<IOException?> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return null;
        }
        catch (IOException exception)
        {
            return exception;
        }
    }

    private void Report(IOException? failure)
    {
        if (failure is null)
        {
            alarms.Clear(Stale);
            return;
        }

        alarms.Raise(Stale, $"{Path.GetFileName(file)} is out of date: {PublicCause.Of(failure)}.", exception: failure);
    }

    private async Task RestoreAsync(CancellationToken token)
    {
        await (_unrestored?.RestoreAsync(store, token) ?? Task.CompletedTask);
        _unrestored = null;
    }

    private async Task CopyAsync(bool withBacklog, CancellationToken token)
    {
        await RestoreAsync(token);
        TenantArchive archive = await TenantArchive.ReadAsync(store, withBacklog, token);
        if (archive.Config.Version < _written?.Config.Version)
        {
            // The database has lost changes, as in a failover. A deleted key must not come back.
            await store.ExecuteAsync(_written.Config.Restore(), token);
            archive = archive with { Config = _written.Config };
        }

        if (archive.Sponsor.Version < _written?.Sponsor.Version)
        {
            // This file may have the only copy of the sponsor's key.
            await store.ExecuteAsync(_written.Sponsor.Restore(), token);
            archive = archive with { Sponsor = _written.Sponsor };
        }

        if (archive.Changes() != (_written?.Changes() ?? 0) || !archive.Pages.IsEmpty)
        {
            Write(file, seal.Seal(archive));
        }

        _written = archive;
    }
}
