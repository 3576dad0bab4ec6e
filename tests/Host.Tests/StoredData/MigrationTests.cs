using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Gateway.Addresses;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.Migrations;
using Cloud.Protocol.Deposits;
using Cloud.Replica.Recovery;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;
using Cloud.Testing;

namespace Cloud.Host.Tests.StoredData;

public sealed class MigrationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("migration").FullName;

    /// <summary>The releases of formats 1, 3, 4 and 5.</summary>
    public static TheoryData<string> Releases { get; } = ["347893d", "93745d0", "19255904", "30d341c2"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => HostProcess.DeleteFolder(_folder);

    /// <summary>A copy that is made during a change is what a killed process leaves.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public async Task What_a_crash_leaves_at_any_point_is_migrated_to_intact_stores(string release)
    {
        string data = await UnpackAsync(release);
        List<string> found = [];
        new FolderMigration(data, _ => found.Add(MigrateCopyOf(data))).Run();

        Assert.True(found.Count > 1);
        Assert.All(found, one => Assert.Equal(Verify(data), one));
        Assert.True(new FolderMigration(data).Check());
    }

    [Theory]
    [InlineData("19255904")]
    [InlineData("30d341c2")]
    public async Task The_prover_loses_its_state_and_keeps_its_place_on_L1(string release)
    {
        string data = await UnpackAsync(release);

        new FolderMigration(data).Run();

        Assert.False(Directory.Exists(Path.Combine(data, "follower")));
        using RecordStore watcher = RecordStore.Open(Path.Combine(data, StoredWatcher.FolderName), StoredWatcher.Store);
        Assert.NotNull(watcher.Find(RecordKey.Of(WatchLog.Bookmarks, SharedState.BookmarkName)));
    }

    [Theory]
    [InlineData("19255904")]
    [InlineData("30d341c2")]
    public async Task Each_stored_checkpoint_gets_the_record_of_its_posting(string release)
    {
        string data = await UnpackAsync(release);

        new FolderMigration(data).Run();

        using RecordStore store = RecordStore.Open(Path.Combine(data, StoredWatcher.FolderName), StoredWatcher.Store);
        WatchLog log = new(store, new WatcherOptions { Rollup = default, GenesisHash = default });
        PostedCheckpoint[] posted =
            [.. log.ReadBlocks(0, ulong.MaxValue).SelectMany(static one => PostedCheckpoint.In(one.Header, one.Logs))];
        Assert.NotEmpty(posted);
        Assert.All(posted, one => Assert.NotNull(log.FindPosting(one)));
        Assert.All(posted, one => Assert.Null(store.Find(RecordKey.Of(8, one.Transaction))));
    }

    [Theory]
    [InlineData("19255904")]
    [InlineData("30d341c2")]
    public async Task The_address_index_keeps_its_entries(string release)
    {
        string data = await UnpackAsync(release);
        string folder = Path.Combine(data, "replica", AddressIndexer.FolderName);
        List<(Address Address, ulong Block)> entries = [];
        using (LmdbEnvironment old = LmdbEnvironment.Open(folder, new() { IsReadOnly = true, Remedy = "None." }))
        {
            using LmdbReadTransaction read = old.BeginRead();
            using LmdbCursor cursor = read.OpenCursor(read.FindDatabase("history")!.Value);
            while (cursor.MoveNext())
            {
                ulong block = BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[Address.Length..]);
                entries.Add((new Address(cursor.Key[..Address.Length]), block));
            }
        }

        new FolderMigration(data).Run();

        using AddressIndex index = new(folder);
        Assert.InRange(index.ReadRange()!.High, entries.Max(static one => one.Block), ulong.MaxValue);
        Assert.All(entries, one => Assert.Equal(one.Block, index.FindNearest(one.Address, one.Block, true)?.Block));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    [Trait("Category", "EndToEnd")]
    [Trait("Time", "Driven")]
    public async Task A_folder_whose_migration_is_killed_again_and_again_gives_its_answers_and_goes_on(string release)
    {
        string data = await UnpackAsync(release);
        HashSet<string> killedAt = [];
        while (!new FolderMigration(data).Check() && await TryKillAtNewLineAsync(data, killedAt))
        {
        }

        Assert.NotEmpty(killedAt);
        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data }, Token);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(TimeSpan.FromMinutes(10));
        ulong built = cloud.Replica.View.Latest.Number;
        while (cloud.Replica.View.Tips.Checkpointed.Number <= built)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, limit.Token);
        }

        JsonElement expected =
            JsonElement.Parse(await File.ReadAllTextAsync(Path.Combine(StoredBy(release), "expected.json"), Token));
        string[] blocks = expected.GetProperty("blocks").Deserialize<string[]>()!;
        Assert.Equal(
            blocks, blocks.Select((_, number) => $"{cloud.Replica.View.FindHeader((ulong)number)?.ComputeHash()}"));
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([cloud.RpcUrl], TimeProvider.System);
        foreach (string[] receipt in expected.GetProperty("receipts").Deserialize<string[][]>()!)
        {
            JsonElement stored = await rpc.CallAsync("eth_getTransactionReceipt", [receipt[0]], Token);
            Assert.Equal(
                (receipt[1], receipt[2]), ($"{stored.GetProperty("status")}", $"{stored.GetProperty("blockHash")}"));
        }
    }

    [Theory]
    [InlineData("7", "The folder has format 7, and this release knows formats up to 6.")]
    [InlineData("7 unfinished", "The folder is partly migrated to format 7, and this release knows formats up to 6.")]
    [InlineData("six", "The file does not hold the number of a format.")]
    public async Task A_folder_of_an_unknown_format_is_refused_untouched(string number, string cause)
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        await File.WriteAllTextAsync(Path.Combine(data, FolderMigration.FileName), number, Token);
        Assert.Equal(cause, AssertRefused(new FolderMigration(data), data).Rule);
    }

    [Fact]
    public async Task A_disk_with_too_little_room_is_refused_before_the_first_change()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        StorageException refusal =
            AssertRefused(new FolderMigration(data) { FreeBytes = static _ => 16 << 20 }, data);
        Assert.Equal(StorageFault.DiskFull, refusal.Fault);
        Assert.EndsWith("MiB of disk, and 16 MiB are free.", refusal.Rule, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_migration_is_refused_while_the_first_runs()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        HashSet<StorageFault> faults = [];
        new FolderMigration(data, _ => faults.Add(Assert.Throws<StorageException>(new FolderMigration(data).Run).Fault))
            .Run();
        Assert.Equal([StorageFault.Locked], faults);
    }

    [Fact]
    public void Stored_deposits_are_found_by_running_hash_and_alias_afterwards()
    {
        string watcher = Path.Combine(_folder, StoredWatcher.FolderName);
        InboxMessage first = new(1, default, default, 7, 21_000, new byte[] { 1, 2 });
        InboxMessage second = (first with { Index = 2, Timestamp = 99 }).QueuedAt(default, 1);
        using (RecordStore old = RecordStore.Open(watcher, new LmdbOptions { Format = "preconf-cloud watcher 1" }))
        {
            old.Write([OldRecordOf(first), OldRecordOf(second)]);
        }

        new FolderMigration(_folder).Run();

        using RecordStore store = RecordStore.Open(watcher, new LmdbOptions { Format = "preconf-cloud watcher 3" });
        StoredInbox stored = new(store);
        Inbox inbox = Inbox.Empty.Add(first).Add(second);
        Assert.Equal([(first, inbox.HashAt(1)), (second, inbox.InHash)], [stored.Read(1), stored.Read(2)]);
        Assert.Equal(1UL, stored.Find(inbox.HashAt(1)));
        Assert.Equal(second.ToTransaction(inbox.InHash).Hash, stored.Resolve(second.Alias!.Value));

        static (byte[], byte[]?) OldRecordOf(InboxMessage message) => (
            RecordKey.Of(4, message.Index),
            RecordFields.Encode(writer =>
            {
                writer.Write(message.Index);
                writer.WriteAddress(message.Sender);
                writer.WriteAddress(message.To);
                writer.WriteUInt256(message.Value);
                writer.Write(message.GasLimit);
                writer.WriteData(message.Data.Span);
                if (message.Alias is { } alias)
                {
                    writer.WriteHash(alias);
                    writer.Write(message.Timestamp);
                }
            }));
    }

    private static string StoredBy(string release) => Path.Combine(Checkout.Root, $"../shared/data/stored-{release}");

    private static IEnumerable<string> FilesOf(string data) =>
        Directory.GetFiles(data, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Where(static file => Path.GetFileName(file) is not (DirectoryLock.FileName or "lock.mdb"));

    private static StorageException AssertRefused(FolderMigration migration, string data)
    {
        string[] before = Digests();
        StorageException refusal = Assert.Throws<StorageException>(migration.Run);
        Assert.Equal(before, Digests());
        return refusal;

        string[] Digests() =>
            [.. FilesOf(data).Select(file => file + Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))))];
    }

    /// <returns>What the stores hold.</returns>
    private static string Verify(string data)
    {
        IReadOnlyList<FolderCheck> checks = FolderCheck.Run(data, Token);
        Assert.All(checks, static check => Assert.True(check.Remedy is null, $"{check}"));
        return string.Join('\n', checks.Where(static check => check.Store != "blobs"));
    }

    /// <returns>False if the command has ended without a line that is new.</returns>
    private static async Task<bool> TryKillAtNewLineAsync(string data, HashSet<string> killedAt)
    {
        string[] doctor = [Path.Combine(AppContext.BaseDirectory, "cloud.dll"), "doctor", "--verify", "--data", data];
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", doctor) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        string? line;
        do
        {
            line = await process.StandardError.ReadLineAsync(Token);
        }
        while (line is not null && !(line.EndsWith(" 0%", StringComparison.Ordinal) && killedAt.Add(line)));

        process.Kill();
        await process.WaitForExitAsync(Token);
        return line is not null;
    }

    private string MigrateCopyOf(string data)
    {
        string copy = Path.Combine(_folder, "copy");
        foreach (string file in FilesOf(data).Select(file => Path.GetRelativePath(data, file))
            .Where(static file => file.Split('/')[0] is not ("l1" or "blobs" or "proofs")))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(copy, file))!);
            File.Copy(Path.Combine(data, file), Path.Combine(copy, file));
        }

        new FolderMigration(copy).Run();
        string found = Verify(copy);
        Directory.Delete(copy, recursive: true);
        return found;
    }

    private async Task<string> UnpackAsync(string release)
    {
        string stored = StoredBy(release);
        Assert.SkipUnless(Directory.Exists(stored), $"{stored} is not there");
        await Command.OutputAsync(
            _folder, new Dictionary<string, string?>(), "tar", "xf", Path.Combine(stored, "folder.tar.xz"));
        return Directory.GetDirectories(_folder).Single();
    }
}
