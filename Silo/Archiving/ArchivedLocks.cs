using System.Collections.Concurrent;
using System.Globalization;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Silo.Archiving;

/// <summary>The locks of an installation in its archive, one file for each. Thread-safe.</summary>
/// <param name="archive">The archive, with a lease.</param>
/// <param name="folder">The locks' folder there.</param>
internal sealed class ArchivedLocks(ArchiveAccess archive, string folder)
{
    /// <summary>A lock stays for so many slots after L1 has settled it: on Ethereum, well past finality.</summary>
    private const ulong SlotsKept = 50;

    // The slot of each lock that the archive has, by the name of its file.
    private readonly ConcurrentDictionary<string, ulong> _locks = [];

    internal bool Has(LockCertificate held) => _locks.ContainsKey(NameOf(held));

    /// <summary>Learns which locks the archive has.</summary>
    internal async Task ListAsync(CancellationToken token)
    {
        foreach (string name in await archive.AskAsync(ended => archive.Store.ListAsync(folder, ended), token)
            .ConfigureAwait(false))
        {
            // A killed writer of a folder leaves its draft.
            if (name.Split('-') is [var slot, var checkpoint] && Hash256.TryParse(checkpoint, null, out _)
                && ulong.TryParse(slot, CultureInfo.InvariantCulture, out ulong number))
            {
                _locks[name] = number;
            }
        }
    }

    /// <summary>Reads the locks that a replica may lack. It is part of a start, and fails as a start does.</summary>
    /// <param name="settled">The newest slot that L1 has settled.</param>
    /// <param name="held">The replica's locks.</param>
    /// <param name="token">Ends the wait. A failure to take the lease ends the process, and so this.</param>
    /// <returns>Each by the name of its file; null for a damaged one. Their signatures are not checked.</returns>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal async Task<List<(string Name, LockCertificate? Lock)>> ReadAsync(
        ulong? settled, IEnumerable<LockCertificate> held, CancellationToken token)
    {
        await archive.Opened.WaitAsync(token).ConfigureAwait(false);
        List<(string, LockCertificate?)> found = [];
        foreach (string name in _locks.Where(one => !(one.Value <= settled)).Select(static one => one.Key)
            .Except(held.Select(NameOf)))
        {
            await ArchiveCheck.PatientlyAsync(() => ReadOneAsync(name), archive.Refuse, token).ConfigureAwait(false);
        }

        return found;

        async Task ReadOneAsync(string name)
        {
            byte[]? file = await archive
                .AskAsync(ended => archive.Store.ReadAsync($"{folder}/{name}", LockCertificate.MaxLength, ended), token)
                .ConfigureAwait(false);
            if (file is not null)
            {
                found.Add((name, (LockCertificate.Decode(file) as Decoded<LockCertificate>.Ok)?.Value));
            }
        }
    }

    internal async Task<bool> WriteAsync(LockCertificate held, CancellationToken token)
    {
        (ArchiveStore store, ArchiveLease lease, string name) = (archive.Store, archive.Lease!, NameOf(held));
        await store.WithinAsync(
            lease.Patience, ArchiveAccess.Time, end => store.WriteAsync($"{folder}/{name}", held.Encode(), end), token)
            .ConfigureAwait(false);

        // As for blobs. Whoever takes the lease after this renewal lists the lock.
        await lease.RenewAsync(token).ConfigureAwait(false);
        _locks[name] = held.Checkpoint.Slot;
        return true;
    }

    /// <summary>Deletes the locks that are far enough below the newest slot that L1 has settled.</summary>
    internal async Task PruneAsync(ulong? settled, CancellationToken token)
    {
        foreach ((string name, _) in _locks.Where(one => one.Value + SlotsKept <= settled))
        {
            await archive.AskAsync(ended => archive.Store.DeleteAsync($"{folder}/{name}", ended), token)
                .ConfigureAwait(false);
            _locks.TryRemove(name, out _);
        }
    }

    private static string NameOf(LockCertificate held) => Invariant($"{held.Checkpoint.Slot}-{held.Checkpoint.Hash}");
}
