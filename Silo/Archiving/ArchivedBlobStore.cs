using System.Collections.Concurrent;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;
using static Cloud.Silo.Archiving.ArchiveAccess;

namespace Cloud.Silo.Archiving;

/// <summary>The blobs in a node's archive, to which it copies those of the data folder. Thread-safe.</summary>
/// <param name="archive">The archive.</param>
/// <param name="local">The data folder's blobs.</param>
/// <param name="outbox">Those of them that the archive may lack.</param>
/// <param name="period">A read may take two of these, and after a failure none is tried for one.</param>
/// <param name="alarms">The node's alarms.</param>
internal sealed class ArchivedBlobStore(
    ArchiveAccess archive, FolderStore local, BlobOutbox outbox, TimeSpan period, AlarmRegistry alarms) : IBlobStore
{
    private const int BlobsAtOnce = 16;

    /// <summary>A blob is read until its checkpoint is proven. Until then the node needs no archive.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(1);

    private long _unreadableUntil;

    public Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default) =>
        archive.AskAsync(ended => archive.Store.PutAsync(name, content, ended), cancellationToken);

    /// <remarks>After a failure it fails at once for a while, so that readers go on to L1 and peers.</remarks>
    public async Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default)
    {
        if (archive.LacksLease || Time.GetTimestamp() < Volatile.Read(ref _unreadableUntil))
        {
            throw new IOException("the archive (--blobs) is away");
        }

        try
        {
            return await archive.Store.WithinAsync(
                period * 2, Time, ended => archive.Store.GetAsync(name, maxLength, ended), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (StorageException)
        {
            Volatile.Write(
                ref _unreadableUntil, Time.GetTimestamp() + (long)(period.TotalSeconds * Time.TimestampFrequency));
            throw;
        }
    }

    /// <summary>Copies all blobs that wait.</summary>
    internal async Task SendAllAsync(CancellationToken token)
    {
        bool isWhole = true;
        foreach (Hash256[] names in outbox.Waiting.Chunk(BlobsAtOnce))
        {
            isWhole &= await SendAsync(names, token).ConfigureAwait(false);
        }

        if (isWhole)
        {
            alarms.Clear(NotArchived, "read");
        }
    }

    /// <summary>Deletes the data folder's old blobs of which the archive has an intact copy.</summary>
    internal async Task PruneAsync(CancellationToken token)
    {
        (_, IReadOnlyList<Hash256> kept) =
            await new BlobPruner(local, this).PruneAsync(Time.GetUtcNow() - Retention, token).ConfigureAwait(false);
        alarms.Update(
            NotArchived,
            kept.Count == 0 ? null : $"The archive has no intact copy of {kept.Count} blobs, first {kept[0]}.");
    }

    /// <returns>False if one of them is not intact here.</returns>
    internal async Task<bool> SendAsync(Hash256[] names, CancellationToken token)
    {
        bool isWhole = true;
        ConcurrentBag<Hash256> unreadable = [];
        foreach (Hash256[] some in names.Chunk(BlobsAtOnce))
        {
            isWhole &= !(await Task.WhenAll(some.Select(CopyAsync)).ConfigureAwait(false)).Contains(false);
        }

        // The lease shows that the blobs went to the archive, and not to an empty mount point. A renewal before each
        // lock vote also keeps a second copy from voting, and leaves every copy without that checkpoint behind.
        await (archive.Lease?.RenewAsync(token) ?? Task.CompletedTask).ConfigureAwait(false);
        Array.ForEach([.. names.Except(unreadable)], outbox.Remove);
        return isWhole;

        async Task<bool> CopyAsync(Hash256 name)
        {
            Bytes? found;
            try
            {
                found = await local.GetAsync(name, Kzg.BlobLength, token).ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                // The archive is not at fault, so it goes on taking other blobs and locks.
                unreadable.Add(name);
                string cause = $"The blob {name} in the data folder cannot be read.";
                alarms.Raise(NotArchived, cause, "read", "Check the data folder's disk and rights.", failure);
                return false;
            }

            found ??= await GetAsync(name, Kzg.BlobLength, token).ConfigureAwait(false);
            if (found is not { } content || !await BlobPruner.IsIntactAsync(content, name, token).ConfigureAwait(false))
            {
                return false;
            }

            await PutAsync(name, content, token).ConfigureAwait(false);
            return true;
        }
    }
}
