using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Crypto;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>Finds out whether a store can be an archive, before anything is paid or signed.</summary>
internal static class ArchiveCheck
{
    private const string Probes = "probes";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>How long a start waits for an archive that is away. Its supervisor then starts it again.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private static TimeProvider Time => TimeProvider.System;

    /// <summary>The gate's point for an archive that is named and cannot be used; null for none.</summary>
    internal static async Task<OpenPoint?> FindFaultAsync(
        string? address, string dataFolder, ulong l1ChainId, CancellationToken token)
    {
        try
        {
            await (string.IsNullOrWhiteSpace(address)
                ? Task.CompletedTask
                : RunAsync(ArchiveStore.Open(address), dataFolder, l1ChainId, token)).ConfigureAwait(false);
            return null;
        }
        catch (StorageException unfit)
        {
            return new("archive", $"The archive (--blobs) is of no use. {unfit.Rule}", unfit.Remedy);
        }
    }

    /// <summary>The same for a dry run: it removes the folders that the check has made in a file system.</summary>
    internal static async Task<OpenPoint?> FindFaultWithoutTraceAsync(
        string? address, string dataFolder, ulong l1ChainId, CancellationToken token)
    {
        List<DirectoryInfo> made = [];
        DirectoryInfo? folder = string.IsNullOrWhiteSpace(address) || address.Contains("://", StringComparison.Ordinal)
            ? null
            : new(Path.Combine(address, Probes));
        for (; folder is { Exists: false }; folder = folder.Parent)
        {
            made.Add(folder);
        }

        OpenPoint? fault = await FindFaultAsync(address, dataFolder, l1ChainId, token).ConfigureAwait(false);
        try
        {
            // Only the innermost one has a file, its lock. Another process may have begun to use the others.
            made.Where(static one => Directory.Exists(one.FullName)).ToList()
                .ForEach(one => one.Delete(recursive: one == made[0]));
        }
        catch (IOException)
        {
            // That folder stays.
        }

        return fault;
    }

    /// <summary>Writes, replaces, lists and deletes a file of a blob's size.</summary>
    /// <param name="store">The store.</param>
    /// <param name="dataFolder">The folder that it must outlive, which need not exist yet.</param>
    /// <param name="l1ChainId">L1's chain id. On a development chain the store may be anywhere.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="StorageException">It cannot be the archive.</exception>
    internal static Task RunAsync(
        ArchiveStore store, string dataFolder, ulong l1ChainId, CancellationToken cancellationToken)
    {
        return store.WithinAsync(Patience, Time, CheckAsync, cancellationToken);

        async Task CheckAsync(CancellationToken token)
        {
            if (store is FolderStore && !RollupPlan.IsDevelopmentChain(l1ChainId)
                && FileIdentity.Of(store.Address).Device == FileIdentity.Of(dataFolder).Device)
            {
                throw Unfit(store, "is on the data folder's file system, so that one lost disk would take both");
            }

            string name = $"{Probes}/{Guid.NewGuid():N}";

            // A short write comes first: a server that refuses a long one may hang up before its answer is read.
            await store.WriteAsync(name, [0], token).ConfigureAwait(false);
            await store.WriteAsync(name, new byte[Kzg.BlobLength], token).ConfigureAwait(false);
            string? first = (await store.ReadVersionAsync(name, Kzg.BlobLength, token).ConfigureAwait(false))?.Version;
            bool isConditional = first is not null
                && !await store.ReplaceAsync(name, [1], version: null, token).ConfigureAwait(false)
                && await store.ReplaceAsync(name, [2], first, token).ConfigureAwait(false)
                && !await store.ReplaceAsync(name, [3], first, token).ConfigureAwait(false);
            _ = await store.ListAsync(Probes, token).ConfigureAwait(false);
            await store.DeleteAsync(name, token).ConfigureAwait(false);
            if (!isConditional)
            {
                throw Unfit(store, "ignores the conditions of writes, so that it cannot keep a second node out");
            }
        }
    }

    /// <summary>Ties a new rollup to its archive, so that a start or a restore with another one is refused.</summary>
    /// <exception cref="StorageException">The archive or the folder cannot be written.</exception>
    internal static async Task ClaimAsync(
        ArchiveStore store, RollupDeployment deployment, string dataFolder, CancellationToken cancellationToken)
    {
        if (!FolderMarks.HasUsedArchive(dataFolder))
        {
            _ = await store.WithinAsync(
                Patience,
                Time,
                token => store.ReplaceAsync(Lease.NameOf(deployment), new Lease().Encode(), version: null, token),
                cancellationToken).ConfigureAwait(false);
            FolderMarks.NoteArchive(dataFolder);
        }
    }

    /// <summary>Repeats a step of a node's start while the archive is only away.</summary>
    /// <exception cref="StorageException">The archive refuses, or stays away.</exception>
    internal static async Task PatientlyAsync(
        Func<Task> step, Action<StorageException> onAway, CancellationToken token)
    {
        for (long begin = Time.GetTimestamp(); ; await Task.Delay(Pause, Time, token).ConfigureAwait(false))
        {
            try
            {
                await step().ConfigureAwait(false);
                return;
            }
            catch (StorageException away)
                when (away.Fault == StorageFault.InputOutput && Time.GetElapsedTime(begin) < LongestWait)
            {
                onAway(away);
            }
        }
    }

    private static StorageException Unfit(ArchiveStore store, string why) => new(
        StorageFault.AccessDenied,
        store.Address,
        $"The store {why}.",
        $"Name another place with --blobs: {ArchiveStore.Forms}.");
}
