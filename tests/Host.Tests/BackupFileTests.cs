using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Fleet;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo.Tenants;
using Cloud.Tenants;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>A backup may be the only copy of a key, so commands replace only one that loses none.</summary>
[Trait("Category", "EndToEnd")]
public sealed class BackupFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("backups-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    private string Backup => Path.Combine(_folder, "backup.tar.gz");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("secret")]
    public async Task A_backup_is_replaced_only_by_one_with_all_its_keys(string password)
    {
        string bakery = FleetListTests.Store(Path.Combine(_folder, "bakery"), 1, 7357);
        string keys = Path.Combine(bakery, RollupKeys.FileName);
        RollupKeys.LoadOrCreate(keys, 0, password);
        byte[] earlier = File.ReadAllBytes(keys);
        Assert.Equal(0, await BackUpAsync(bakery, ""));
        Assert.Equal(0, await BackUpAsync(bakery, ""));
        RollupKeys.AddValidator(keys, RollupKeys.CreateKey(), password);
        Assert.Equal(0, await BackUpAsync(bakery, password));

        byte[] kept = File.ReadAllBytes(Backup);
        File.WriteAllBytes(keys, earlier);
        Assert.Equal(2, await BackUpAsync(bakery, password));
        Assert.Equal(2, await BackUpAsync(FleetListTests.Store(Path.Combine(_folder, "dairy"), 2, 7357), ""));
        Assert.Equal(kept, File.ReadAllBytes(Backup));

        File.WriteAllText(Backup, "no backup, such as a keystore");
        Assert.Equal(2, await BackUpAsync(bakery, password));
    }

    [Fact]
    public async Task A_removed_rollups_backup_goes_beside_that_of_another()
    {
        string other = FleetListTests.Store(Path.Combine(_folder, "dairy"), 2, 7357);
        RollupBackup.Write(Backup, RollupBackup.Read(other), null);
        byte[] kept = File.ReadAllBytes(Backup);
        string hosted = Path.Combine(_folder, "hosted");
        FleetListTests.Store(Path.Combine(hosted, "bakery"), 1, 7357);
        await using AnvilProcess l1 = await AnvilProcess.StartAsync([], _token);
        await using RollupFleet fleet = await HostApi.StartAsync(hosted, l1.Address);

        (int code, _, string errors) = await Launch
            .Cloud(["rollup", "remove", "bakery", "--force", "--backup", Backup, "--url", $"{fleet.Address}"])
            .With(new Dictionary<string, string> { ["PRECONF_API_KEY"] = HostApi.Key }).RunAsync(_token);

        Assert.Equal(kept, File.ReadAllBytes(Backup));
        Assert.Equal(1, code);
        string beside = Assert.Single(Directory.GetFiles(_folder, "bakery-*.tar.gz"));
        Assert.Contains(beside, errors, StringComparison.Ordinal);
        RollupBackup.Restore(beside, Path.Combine(_folder, "restored"), DateTimeOffset.UtcNow, []);
    }

    [Fact]
    public async Task After_a_restore_a_key_with_more_than_rpc_waits_for_a_rotation()
    {
        string bakery = FleetListTests.Store(Path.Combine(_folder, "bakery"), 1, 7357);
        ApiKey wallet = new("wallet", "hash-1", ApiScope.Rpc, null, null);
        ApiKey admin = new("admin", "hash-2", ApiScope.Operator, null, null, MaxEther: 3);
        TenantArchive tenants = TenantArchive.Of(TenantConfig.Empty with { Keys = [wallet, admin] });
        File.WriteAllText(
            Path.Combine(bakery, RollupBackup.TenantsFile), JsonSerializer.Serialize(tenants, TenantArchive.Json));
        RollupBackup.Write(Backup, RollupBackup.Read(bakery), null);

        string restored = Path.Combine(_folder, "restored");
        (int code, string output, _) = await Launch.Cloud("restore", Backup, "--data", restored).RunAsync(_token);

        Assert.Equal(0, code);
        Assert.Contains("rotate: admin", output, StringComparison.Ordinal);
        ApiKey[] keys = [.. TenantBackup.Load(Path.Combine(restored, RollupBackup.TenantsFile))!.Config.State.Keys];
        Assert.Equal([wallet, admin with { Hash = keys[1].Hash }], keys);
        Assert.NotEqual(admin.Hash, keys[1].Hash);

        // A host that is given the backup does the same, unless it comes from the rollup's own folder.
        await using AnvilProcess l1 = await AnvilProcess.StartAsync([], _token);
        foreach ((string option, string source) in ((string, string)[])[("--backup", Backup), ("--data", bakery)])
        {
            string hosted = Path.Combine(_folder, $"host{option}");
            await using RollupFleet fleet = await HostApi.StartAsync(hosted, l1.Address);
            using RunningProgram add = Launch
                .Cloud("rollup", "add", "bakery", option, source, "--url", $"{fleet.Address}")
                .With([("PRECONF_API_KEY", HostApi.Key)]).Start();
            await HostApi.UntilAsync(() => Task.FromResult(fleet.Find("bakery") is not null));
            TenantArchive added = TenantBackup.Load(Path.Combine(hosted, "bakery", RollupBackup.TenantsFile))!;
            Assert.Equal(option == "--data", added.Config.State.Keys.Contains(admin));
        }
    }

    private async Task<int> BackUpAsync(string data, string password) =>
        (await Launch.Cloud(["backup", Backup, "--data", data])
            .With(new Dictionary<string, string> { ["PRECONF_KEY_PASSWORD"] = password }).RunAsync(_token)).Code;
}
