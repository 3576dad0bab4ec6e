using Cloud.Duties;
using Cloud.Gateway.Status;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>A copy of a gateway's incidents in the archive, so that a lost disk silences no broken promise.</summary>
/// <param name="store">The archive.</param>
/// <param name="name">The gateway's own file there, since each gateway has its own ids.</param>
internal sealed class ArchivedIncidents(ArchiveStore store, string name)
{
    // The records, the length before each of their fields, and the hash after them.
    private const int MaxLength = StatusFolder.MaxExport + 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private ulong _copied;

    /// <summary>Adds what a folder lacks. No gateway may have the folder open.</summary>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal async Task RecallAsync(
        StatusFolder folder, DateTimeOffset now, Action<string> say, CancellationToken token)
    {
        byte[]? copy = null;
        await ArchiveCheck.PatientlyAsync(
            async () => copy = await store
                .WithinAsync(Patience, TimeProvider.System, ended => store.ReadAsync(name, MaxLength, ended), token)
                .ConfigureAwait(false),
            away => say($"waiting for the archive {store.Address}: {away.Rule}"),
            token).ConfigureAwait(false);
        try
        {
            if (copy is not null)
            {
                folder.Import(copy, now);
            }
        }
        catch (InvalidDataException damage)
        {
            say($"warning: the archive's file {name} is not used, and will be replaced. {damage.Message}");
        }
    }

    /// <summary>Replaces the copy after each new incident.</summary>
    /// <param name="book">The gateway's incidents.</param>
    /// <param name="isAway">Whether the archive is known to be away, which has its own alarm.</param>
    /// <param name="pause">The longest time for which an incident is only on the gateway's disk.</param>
    internal DutyLoop Loop(StatusBook book, Func<bool> isAway, TimeSpan pause) =>
        DutyLoop.Every("archive-incidents", pause, TimeProvider.System, token => CopyAsync(book, isAway(), token))
            with { WaitsFirst = true, Alarm = NodeArchive.NotArchived };

    private async Task CopyAsync(StatusBook book, bool isAway, CancellationToken token)
    {
        if (!isAway && book.ExportIncidents(_copied) is var (content, last))
        {
            await store
                .WithinAsync(Patience, TimeProvider.System, ended => store.WriteAsync(name, content, ended), token)
                .ConfigureAwait(false);
            _copied = last;
        }
    }
}
