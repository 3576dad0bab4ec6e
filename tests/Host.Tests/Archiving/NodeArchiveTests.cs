using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Storage;

namespace Cloud.Host.Tests.Archiving;

/// <summary>How a node keeps its locks in a folder, and reads them at a start.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class NodeArchiveTests : IDisposable
{
    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(2);

    private static readonly LockCertificate Lock = new(
        new SigningContext(1, default),
        new CheckpointHeader(7, default, 1, 1, default, default, default, default, default, 0, default, 0),
        SignerSet.Of([]));

    private readonly string _folder = Directory.CreateTempSubdirectory("locks-").FullName;
    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly List<ArchiveLease> _leases = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Archive => Path.Combine(_folder, "archive");

    public void Dispose()
    {
        _leases.ForEach(static lease => lease.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_lock_counts_as_kept_only_if_the_node_still_has_the_lease_after_writing_it()
    {
        NodeArchive first = await StartAsync("first");
        NodeArchive second = await StartAsync("second");

        // The second node has listed the locks already, and would never learn of this one.
        Assert.False(await first.KeepAsync(Lock, Token));
        Assert.Contains("has taken the lease", Assert.Single(_alarms.Active).Cause, StringComparison.Ordinal);
        Assert.True(await second.KeepAsync(Lock, Token));
    }

    [Fact]
    public async Task A_start_reads_the_locks_that_it_lacks_and_fails_with_an_alarm_if_the_archive_stays_away()
    {
        Assert.True(await (await StartAsync("node")).KeepAsync(Lock, Token));
        NodeArchive next = await StartAsync("node");
        Assert.Equal(Lock.Checkpoint, Assert.Single(await next.Locks.ReadAsync(6, [], Token)).Lock!.Checkpoint);
        Assert.Empty(await next.Locks.ReadAsync(7, [], Token));
        Assert.Empty(await next.Locks.ReadAsync(null, [Lock], Token));

        // A link to itself fails as a lost mount does.
        string file = Assert.Single(Directory.GetFiles(Path.Combine(Archive, "node/locks")));
        File.Delete(file);
        File.CreateSymbolicLink(file, file);
        long begin = TimeProvider.System.GetTimestamp();
        await Assert.ThrowsAsync<StorageException>(() => next.Locks.ReadAsync(null, [], Token));
        Assert.InRange(TimeProvider.System.GetElapsedTime(begin).TotalSeconds, 60, 70);
        Assert.Equal("The archive does not answer.", Assert.Single(_alarms.Active).Cause);
    }

    [Fact]
    public async Task A_blob_that_the_data_folder_cannot_read_is_named_and_the_archive_takes_other_locks()
    {
        NodeArchive archive = await StartAsync("node");
        Hash256 name = Hash256.Parse($"0x01{new string('a', 62)}");
        await archive.Blobs.PutAsync(name, new byte[Kzg.BlobLength], Token);
        string file = Assert.Single(
            Directory.GetFiles(Path.Combine(_folder, "node", "blobs"), "*", SearchOption.AllDirectories));
        File.Delete(file);
        File.CreateSymbolicLink(file, file);

        Assert.False(await archive.KeepAsync(new LockedBlobs([name]), Token));

        Assert.Equal($"The blob {name} in the data folder cannot be read.", Assert.Single(_alarms.Active).Cause);
        Assert.True(await archive.KeepAsync(Lock, Token));
    }

    private async Task<NodeArchive> StartAsync(string name)
    {
        (string data, FolderStore store) = (Path.Combine(_folder, name), new(Archive));
        using DirectoryLock held = DirectoryLock.Take(data);
        _leases.Add(new(store, "node/lease.json", Slot, TimeProvider.System, static _ => { }));
        NodeArchive archive = new(store, "node", Slot, new(Path.Combine(data, "blobs")), _leases[^1], _alarms);
        FolderMarks marks = new(data, hasSignatures: true, static () => Task.CompletedTask);
        await archive.OpenAsync(marks, data, Token);
        return archive;
    }
}
