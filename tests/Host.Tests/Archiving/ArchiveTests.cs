using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Storage;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Archiving;

/// <summary>Each kind of archive on its real server: its files, and the lease that is kept there.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ArchiveTests(ArchiveServers servers) : IClassFixture<ArchiveServers>, IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(31);

    private readonly string _folder = Directory.CreateTempSubdirectory("leases-").FullName;
    private readonly List<ArchiveLease> _leases = [];
    private readonly List<string> _caughtUp = [];
    private readonly Clock _time = new();

    public static TheoryData<string> Kinds => ["folder", "azure", "s3"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _leases.ForEach(static lease => lease.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task It_writes_reads_lists_and_deletes_files_and_blobs(string kind)
    {
        ArchiveStore store = await servers.OpenAsync(kind);
        await ArchiveCheck.RunAsync(store, _folder, AnvilProcess.ChainId, Token);
        Assert.Empty((await store.ListAsync("probes", Token)).Except([DirectoryLock.FileName]));

        await store.WriteAsync("rollup/index.json", [1], Token);
        await store.WriteAsync("rollup/index.json", [2, 3, 4], Token);
        await store.WriteAsync("rollup-other/file", [5], Token);
        Assert.Equal(["index.json"], await store.ListAsync("rollup", Token));
        Assert.Equal([2, 3, 4], await store.ReadAsync("rollup/index.json", 100, Token));
        Assert.Equal([2, 3], await store.ReadAsync("rollup/index.json", 2, Token));
        await store.DeleteAsync("rollup/index.json", Token);
        await store.DeleteAsync("rollup/index.json", Token);
        Assert.Null(await store.ReadAsync("rollup/index.json", 100, Token));

        (Hash256 name, Bytes blob) = (Keccak256.Hash([1]), new byte[Kzg.BlobLength]);
        Assert.Null(await store.GetAsync(name, Kzg.BlobLength, Token));
        await store.PutAsync(name, blob, Token);
        await store.PutAsync(name, blob, Token);
        Assert.Equal(blob, await store.GetAsync(name, Kzg.BlobLength, Token));
        Assert.Null(await store.GetAsync(name, Kzg.BlobLength - 1, Token));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Of_writers_that_have_read_the_same_version_exactly_one_succeeds(string kind)
    {
        ArchiveStore store = await servers.OpenAsync(kind);
        for (byte round = 0; round < 5; round++)
        {
            string? version = (await store.ReadVersionAsync("node/lease", 10, Token))?.Version;
            bool[] won = await Task.WhenAll(Enumerable.Range(0, 8)
                .Select(i => Task.Run(() => store.ReplaceAsync("node/lease", [round, (byte)i], version, Token))));
            Assert.Single(won, static one => one);
            Assert.Equal([round, (byte)Array.IndexOf(won, true)], (await store.ReadAsync("node/lease", 10, Token))!);
        }
    }

    [Theory]
    [InlineData("azure", "write")]
    [InlineData("azure", "list")]
    [InlineData("s3", "write")]
    public async Task An_archive_that_denies_a_right_is_refused_with_its_cause_and_no_secret(string kind, string denied)
    {
        ArchiveStore store = await servers.OpenAsync(kind, denied);
        StorageException refusal = await Assert.ThrowsAsync<StorageException>(
            () => ArchiveCheck.RunAsync(store, _folder, AnvilProcess.ChainId, Token));
        Assert.True(refusal.Rule.Contains("denies access", StringComparison.Ordinal), $"{refusal}");
        Assert.DoesNotContain("sig=", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://example.com/blobs?sig=secret")]
    [InlineData("https://example.com/")]
    [InlineData("https://user:secret@example.com/blobs")]
    [InlineData("http://127.0.0.1/account/blobs")]
    [InlineData("s3://key:secret@bucket")]
    [InlineData("gs://bucket")]
    public void An_address_of_no_known_form_is_refused_with_the_forms(string address)
    {
        StorageException refusal = Assert.Throws<StorageException>(() => ArchiveStore.Open(address));
        Assert.Contains(ArchiveStore.Forms, refusal.Remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_folder_that_has_crashed_starts_at_once_and_an_older_copy_of_it_catches_up(string kind)
    {
        ArchiveStore store = await servers.OpenAsync(kind);
        await (await TakeAsync(store, "node")).RenewAsync(Token);
        DateTimeOffset crashed = _time.Now;
        ArchiveLease again = await TakeAsync(store, "node");
        Assert.Equal(crashed, _time.Now);

        Copy("node", "old");
        await again.RenewAsync(Token);
        await again.ReleaseAsync();
        Copy("node", "moved");
        await (await TakeAsync(store, "moved")).ReleaseAsync();
        Assert.Equal((crashed, 0), (_time.Now, _caughtUp.Count));

        await TakeAsync(store, "old");
        Assert.Equal(["old"], _caughtUp);
    }

    [Fact]
    public async Task A_copy_from_after_the_last_renewal_catches_up_unless_its_original_has_stopped_cleanly()
    {
        ArchiveStore store = await servers.OpenAsync("folder");
        await (await TakeAsync(store, "node")).RenewAsync(Token);
        Copy("node", "late");

        await (await TakeAsync(store, "late")).ReleaseAsync();
        Copy("late", "moved");
        await TakeAsync(store, "moved");
        Assert.Equal(["late"], _caughtUp);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_second_copy_is_refused_while_the_first_renews_and_ends_a_first_that_stood_still(string kind)
    {
        ArchiveStore store = await servers.OpenAsync(kind);
        ArchiveLease first = await TakeAsync(store, "first");
        Copy("first", "second");

        // The archive was away for both, so the lease is old.
        _time.Now += 100 * Period;
        _time.Meanwhile = () => first.RenewAsync(Token);
        StorageException refusal = await Assert.ThrowsAsync<StorageException>(() => TakeAsync(store, "second"));
        Assert.Contains("is running", refusal.Rule, StringComparison.Ordinal);
        Assert.True(await first.MayActAsync());

        _time.Meanwhile = null;
        await TakeAsync(store, "second");
        Task<bool> mayAct = first.MayActAsync();
        await Assert.ThrowsAsync<StorageException>(() => first.RenewAsync(Token));
        Assert.Equal((false, true), (await mayAct, first.Lost.IsCompleted));
        Assert.Equal(["second"], _caughtUp);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_folder_that_has_used_an_archive_refuses_another_until_its_remedy_is_applied(string kind)
    {
        await (await TakeAsync(await servers.OpenAsync("folder"), "node")).RenewAsync(Token);
        ArchiveStore other = await servers.OpenAsync(kind);
        StorageException refusal = await Assert.ThrowsAsync<StorageException>(() => TakeAsync(other, "node"));
        Assert.Contains("another rollup's", refusal.Rule, StringComparison.Ordinal);

        await other.WriteAsync("node/lease.json", "{}\r\n"u8.ToArray(), Token);
        Assert.True(await (await TakeAsync(other, "node")).MayActAsync());
    }

    private void Copy(string from, string to)
    {
        Directory.CreateDirectory(Path.Combine(_folder, to));
        File.Copy(Path.Combine(_folder, from, "archive.json"), Path.Combine(_folder, to, "archive.json"));
    }

    /// <summary>Starts as a process on a data folder does.</summary>
    private async Task<ArchiveLease> TakeAsync(ArchiveStore store, string name)
    {
        string folder = Path.Combine(_folder, name);
        using DirectoryLock held = DirectoryLock.Take(folder);
        _leases.Add(new(store, "node/lease.json", Period, _time, static _ => { }));
        FolderMarks marks = new(folder, hasSignatures: true, () =>
        {
            _caughtUp.Add(name);
            return Task.CompletedTask;
        });
        await _leases[^1].TakeAsync(marks, FolderMarks.HasUsedArchive(folder), Token);
        return _leases[^1];
    }

    /// <summary>A wait of one period passes at once. The longer ones limit real exchanges, so they are real.</summary>
    private sealed class Clock : TimeProvider
    {
        internal DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(56);

        /// <summary>What another process does in each period.</summary>
        internal Func<Task>? Meanwhile { get; set; }

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Period)
            {
                Now += Period;
                _ = (Meanwhile?.Invoke() ?? Task.CompletedTask)
                    .ContinueWith(_ => callback(state), TaskScheduler.Default);
            }

            return base.CreateTimer(callback, state, dueTime == Period ? Timeout.InfiniteTimeSpan : dueTime, period);
        }
    }
}
