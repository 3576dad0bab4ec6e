using Cloud.Duties;
using Cloud.Gateway.Status;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>A copy of a gateway's incidents in the archive, so that a lost disk silences no broken promise.</summary>
/// <param name="archive">The archive.</param>
/// <param name="name">The gateway's own file there, since each gateway has its own ids.</param>
/// <param name="pause">The longest time for which an incident is only on the gateway's disk.</param>
internal sealed class ArchivedIncidents(NodeArchive archive, string name, TimeSpan pause) : IDutyService
{
    // In bytes: the records, the lengths before the last one's fields, and the hash after them.
    private const int MaxLength = StatusFolder.MaxExport + 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private StatusBook? _book;
    private ulong _copied;

    private static TimeProvider Time => TimeProvider.System;

    private ArchiveStore Store => archive.Store;

    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Every("archive-incidents", pause, Time, CopyAsync)
            with { WaitsFirst = true, Alarm = NodeArchive.NotArchived },
    ];

    /// <summary>A process without a lasting disk would otherwise lose its last incidents at each restart.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        try
        {
            await CopyAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (StorageException)
        {
            // The data folder has them, and the next start copies them. A stop must not fail for that.
        }
    }

    /// <summary>Adds what a closed folder lacks, before its first copy replaces the archive's.</summary>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal async Task RecallAsync(
        StatusFolder folder, DateTimeOffset now, Action<string> say, CancellationToken token)
    {
        byte[]? copy = null;
        await ArchiveCheck.PatientlyAsync(
            async () => copy = await Store
                .WithinAsync(Patience, Time, ended => Store.ReadAsync(name, MaxLength, ended), token)
                .ConfigureAwait(false),
            away => say($"waiting for the archive {Store.Address}: {away.Rule}"),
            token).ConfigureAwait(false);
        try
        {
            folder.Import(copy ?? [], now);
        }
        catch (InvalidDataException damage)
        {
            say($"warning: the archive's file {name} is not used, and will be replaced. {damage.Message}");
            folder.Import([], now);
        }
    }

    /// <summary>Names the gateway whose incidents are copied from now on.</summary>
    internal ArchivedIncidents CopyFrom(StatusBook book)
    {
        _book = book;
        return this;
    }

    /// <remarks>An archive that is known to be away has its own alarm.</remarks>
    private async Task CopyAsync(CancellationToken token)
    {
        if (!archive.IsAway && _book!.ExportIncidents(_copied) is var (content, last))
        {
            await Store.WithinAsync(Patience, Time, ended => Store.WriteAsync(name, content, ended), token)
                .ConfigureAwait(false);
            _copied = last;
        }
    }
}
