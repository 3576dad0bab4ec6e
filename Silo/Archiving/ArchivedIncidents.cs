using Cloud.Duties;
using Cloud.Gateway.Status;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>A copy of a gateway's incidents in the archive, so that a lost disk silences no broken promise.</summary>
/// <param name="archive">The archive.</param>
/// <param name="folder">The installation's folder of incidents there.</param>
/// <param name="name">The gateway's own file in it, since each gateway has its own ids.</param>
/// <param name="pause">The longest time for which an incident is only on the gateway's disk.</param>
internal sealed class ArchivedIncidents(NodeArchive archive, string folder, string name, TimeSpan pause) : IDutyService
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
            with { WaitsFirst = true, Alarm = ArchiveAccess.NotArchived },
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

    /// <summary>
    /// Adds what a closed folder lacks of its own copy, before its first copy replaces that. A new folder may be that
    /// of a gateway which replaces another, so it also gets what only the others have.
    /// </summary>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal async Task RecallAsync(
        StatusFolder status, DateTimeOffset now, Action<string> say, CancellationToken token)
    {
        // All is read first, because the folder is no longer new once it has anything.
        List<string> files =
            Directory.Exists(status.Path) ? [] : await AskAsync(ended => Store.ListAsync(folder, ended));
        IncidentUnion others = new();
        foreach (string file in files.Where(file => file != name))
        {
            _ = TryUse(file, await ReadAsync(file), others.Add);
        }

        if (!TryUse(name, await ReadAsync(name), copy => status.Import(copy, now)))
        {
            status.Import([], now);
        }

        others.MergeInto(status);

        async Task<byte[]> ReadAsync(string file) =>
            await AskAsync(ended => Store.ReadAsync($"{folder}/{file}", MaxLength, ended)) ?? [];

        async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> ask)
        {
            T answer = default!;
            await ArchiveCheck.PatientlyAsync(
                async () => answer = await Store.WithinAsync(Patience, Time, ask, token).ConfigureAwait(false),
                away => say($"waiting for the archive {Store.Address}: {away.Rule}"),
                token).ConfigureAwait(false);
            return answer;
        }

        bool TryUse(string file, byte[] copy, Action<byte[]> use)
        {
            try
            {
                use(copy);
                return true;
            }
            catch (InvalidDataException damage)
            {
                say($"warning: the archive's file {folder}/{file} is not used. {damage.Message}");
                return false;
            }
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
            string file = $"{folder}/{name}";
            await Store.WithinAsync(Patience, Time, ended => Store.WriteAsync(file, content, ended), token)
                .ConfigureAwait(false);
            _copied = last;
        }
    }
}
