using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Operators;
using Cloud.Host.Tests.Fleet;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Silo.Operating;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Host.Tests.Archiving;

/// <summary>The archive's backup may be the only copy of a key.</summary>
[Trait("Category", "Slow")]
public sealed class ArchivedBackupTests : IDisposable
{
    private const string LacksKeys = "keys that the data folder lacks";
    private const string Password = "a long sentence";

    private readonly string _folder = Directory.CreateTempSubdirectory("archived-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly string _node;
    private readonly string _old;

    public ArchivedBackupTests()
    {
        _node = FleetListTests.Store(Path.Combine(_folder, "bakery"), 1, 7357);
        StoreTenants(_node, TenantArchive.Of(TenantConfig.Empty));
        _old = Directory.CreateDirectory(Path.Combine(_folder, "old")).FullName;
        Array.ForEach(Directory.GetFiles(_node), file => File.Copy(file, Path.Combine(_old, Path.GetFileName(file))));
    }

    private string Backup => Assert.Single(Directory.GetFiles(Path.Combine(_folder, "archive", ArchivedBackup.Folder)));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_old_copy_takes_the_keys_and_payments_that_came_after_it_and_keeps_its_own()
    {
        (byte[] later, byte[] own) = (RollupKeys.CreateKey(), RollupKeys.CreateKey());
        ApiKey admin = new("admin", "known", ApiScope.Host, null, null);
        ValidatorPayment stake = new(DateTimeOffset.UnixEpoch, "acme", default, "register", default, 1UL, default);
        RollupKeys.AddValidator(KeysOf(_node), later);
        RollupKeys.AddValidator(KeysOf(_old), own);
        new PaymentBook(Path.Combine(_node, RollupBackup.PaymentsFile)).Replace(PaymentBook.Encode([stake]));
        StoreTenants(_node, TenantArchive.Of(TenantConfig.Empty) with
        {
            Config = new(2, TenantConfig.Empty with { Keys = [admin] }),
            Sponsor = new(1, SponsorBook.Empty with { Secret = "the sponsor's" }),
        });
        await BackupOf(_node).CopyAsync(_token);

        // A restore from an older file has done this before the start.
        TenantBackup.ForgetSecrets(TenantsOf(_old));
        ArchivedBackup old = BackupOf(_old);
        Assert.Equal(["admin"], await old.RecallAsync(_token));
        Assert.True(old.HasRecalledKeys);
        Assert.Empty(await old.RecallAsync(_token));
        await old.CopyAsync(_token);

        string restored = Path.Combine(_folder, "restored");
        RollupBackup.Restore(Backup, restored, DateTimeOffset.UtcNow, [], Password);
        Assert.Equal([own, later], RollupKeys.Peek(KeysOf(restored), Password)!.Validators[1..]);
        PaymentBook payments = new(Path.Combine(restored, RollupBackup.PaymentsFile));
        Assert.Equal("acme", Assert.Single(payments.All).Owner);
        TenantArchive tenants = TenantBackup.Load(TenantsOf(restored))!;
        Assert.Equal("the sponsor's", tenants.Sponsor.State.Secret);
        Assert.NotNull(tenants.Queue.State.Through);
        Assert.NotEqual(admin.Hash, Assert.Single(tenants.Config.State.Keys).Hash);
    }

    [Fact]
    public async Task A_running_node_copies_each_new_key()
    {
        ArchivedBackup running = BackupOf(_node);
        await running.CopyAsync(_token);
        byte[] later = RollupKeys.CreateKey();
        RollupKeys.AddValidator(KeysOf(_node), later);
        await running.CopyAsync(_token);

        await BackupOf(_old).RecallAsync(_token);
        Assert.Equal(later, RollupKeys.Peek(KeysOf(_old), Password)!.Validators[^1]);
    }

    [Fact]
    public async Task The_file_opens_only_with_the_password_and_no_folder_with_fewer_keys_replaces_it()
    {
        RollupKeys.AddValidator(KeysOf(_node), RollupKeys.CreateKey());
        await BackupOf(_node).CopyAsync(_token);
        byte[] kept = await File.ReadAllBytesAsync(Backup, _token);

        StorageException refusal = Assert.Throws<StorageException>(
            () => RollupBackup.Restore(Backup, Path.Combine(_folder, "restored"), default, [], "another"));
        Assert.Contains("cannot be decrypted", refusal.Rule, StringComparison.Ordinal);
        await AssertRefusedAsync(BackupOf(_old), LacksKeys);
        await File.WriteAllTextAsync(KeysOf(_node), "{", _token);
        await Assert.ThrowsAsync<StorageException>(() => BackupOf(_node).CopyAsync(_token));
        Assert.Equal(kept, await File.ReadAllBytesAsync(Backup, _token));
    }

    [Fact]
    public async Task A_file_that_the_password_has_not_sealed_gives_no_key_stops_no_start_and_stays()
    {
        await BackupOf(_node).CopyAsync(_token);
        RollupKeys.AddValidator(KeysOf(_node), RollupKeys.CreateKey());
        await File.WriteAllBytesAsync(Backup, RollupBackup.Read(_node), _token);

        ArchivedBackup old = BackupOf(_old);
        await old.RecallAsync(_token);

        Assert.False(old.HasRecalledKeys);
        await AssertRefusedAsync(old, "has another password");
        File.Delete(Backup);
        await old.CopyAsync(_token);
        Assert.True(BackupArchive.IsSealed(await File.ReadAllBytesAsync(Backup, _token)));
    }

    [Fact]
    public async Task A_folder_without_the_sponsors_key_or_with_a_damaged_file_does_not_replace_the_backup()
    {
        StoreTenants(_node, WithSponsor("first", version: 1));
        await BackupOf(_node).CopyAsync(_token);
        byte[] kept = await File.ReadAllBytesAsync(Backup, _token);
        await AssertRefusedAsync(BackupOf(_old), LacksKeys);

        // The backup's record is newer, and must still not replace another key.
        StoreTenants(_old, WithSponsor("second", version: 0));
        await BackupOf(_old).RecallAsync(_token);
        Assert.Equal("second", TenantBackup.Load(TenantsOf(_old))!.Sponsor.State.Secret);
        await AssertRefusedAsync(BackupOf(_old), LacksKeys);

        await File.WriteAllTextAsync(Path.Combine(_node, RollupBackup.PaymentsFile), "[{", _token);
        await AssertRefusedAsync(BackupOf(_node), "is damaged");
        Assert.Equal(kept, await File.ReadAllBytesAsync(Backup, _token));

        static TenantArchive WithSponsor(string secret, int version) => TenantArchive.Of(TenantConfig.Empty) with
        {
            Sponsor = new(version, SponsorBook.Empty with { Secret = secret }),
        };
    }

    [Fact]
    public async Task The_backup_of_another_node_gives_no_key_although_it_has_the_same_name_and_password()
    {
        await BackupOf(FleetListTests.Store(Path.Combine(_folder, "dairy"), 1, 7357)).CopyAsync(_token);

        ArchivedBackup own = BackupOf(_node);
        await own.RecallAsync(_token);

        Assert.Single(RollupKeys.Peek(KeysOf(_node), Password)!.Validators);
        await AssertRefusedAsync(own, LacksKeys);
    }

    private static string KeysOf(string folder) => Path.Combine(folder, RollupKeys.FileName);

    private static string TenantsOf(string folder) => Path.Combine(folder, RollupBackup.TenantsFile);

    private static void StoreTenants(string folder, TenantArchive tenants) =>
        File.WriteAllText(TenantsOf(folder), JsonSerializer.Serialize(tenants, TenantArchive.Json));

    private async Task AssertRefusedAsync(ArchivedBackup backup, string cause) => Assert.Contains(
        cause,
        (await Assert.ThrowsAsync<StorageException>(() => backup.CopyAsync(_token))).Rule,
        StringComparison.Ordinal);

    private ArchivedBackup BackupOf(string folder) =>
        new(new FolderStore(Path.Combine(_folder, "archive")), folder, RollupDeployment.Load(folder)!, Password);
}
