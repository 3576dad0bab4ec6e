using System.Text.Json;
using Cloud.Duties.Alarms;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Silo;
using Cloud.Silo.Providers;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Streams;

namespace Cloud.Host.Tests.States;

/// <summary>The tenants' state in a real silo, on disk.</summary>
[Trait("Category", "EndToEnd")]
public sealed class TenantGrainTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("tenants-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Changes_are_pushed_events_come_by_stream_and_all_survives_a_restart_apart_for_each_rollup()
    {
        DateTimeOffset at = DateTimeOffset.UnixEpoch;
        KeyMaker[] makers = [new("admin", new RateLimit(1, 100), new KeyQuota(5, null), 1.5m)];
        ApiKey key = new("app", "hash", ApiScope.Rpc, new RateLimit(2, 200), at, new KeyQuota(1, 2), 0.1m, makers);
        StoredWebhook hook = new("books", "https://hooks.invalid/", "secret", ["tip"], "app", at);
        string before;
        using (IHost host = await StartAsync())
        {
            GrainTenantStore store = StoreOf(host, 1);
            Task<TenantRecord?> pushed = store.WatchAsync(TenantConfig.Part, 0, TimeSpan.FromSeconds(25), Token);
            await store.ExecuteAsync(new ImportConfig([key], [hook]), Token);
            Assert.Equal(1, (await pushed)!.Version);
            await store.ExecuteAsync(new BookL1Cost("0x01", at, 7), Token);
            UnbookedTransaction sent = new(PayerRole.Keeper, "0x0a", 0, "0x01");
            await store.ExecuteAsync(new RecordSent([sent, sent with { Nonce = 1, Hash = "0x02" }]), Token);
            BookFinal final = new(at, [new(sent, at, 7)], [new(1, 1, at, 9, 5)], 2, [new(sent.Role, sent.From, 70)]);
            await store.ExecuteAsync(final, Token);
            await store.ExecuteAsync(new AppendAudit(new(at, "app", "::1", "drain", "", 403)), Token);
            await store.ExecuteAsync(new LeadWebhooks("one", [hook.Instance()], 1, [], null, false), Token);

            StreamId stream = StreamId.Create("webhook-events", $"{TestAccount.Of(1).Address}/{WebhookQueue.Part}");
            await host.Services.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider)
                .GetStream<AppendEvents>(stream).OnNextAsync(new(1, 1, [new("tip", "{}", 5)], at));
            Assert.NotNull(await store.WatchAsync(WebhookQueue.Part, 1, TimeSpan.FromSeconds(25), Token));
            TenantRecord queue = await store.PublishAsync(new(1, 2, [new("tip", "{}", 7)], at), 2, Token);
            Assert.Equal([1, 2], queue.As<WebhookQueue>().Open.Select(queued => queued.Number));
            before = await DescribeAsync(store);
            await host.StopAsync(Token);
        }

        using IHost again = await StartAsync();
        Assert.Equal(before, await DescribeAsync(StoreOf(again, 1)));
        GrainTenantStore other = StoreOf(again, 2);
        Assert.Equal(0, (await TenantArchive.ReadAsync(other, true, Token)).Changes());

        // A backup fills an empty store, and brings no deleted key back to one that has moved on.
        await TenantArchive.Parse(before).RestoreAsync(other, Token);
        Assert.Equal(before, await DescribeAsync(other));
        Assert.Equal(2, (await TenantArchive.ReadAsync(other, true, Token)).Books.State.Total.Margin());
        await other.ExecuteAsync(new RemoveKey(key.Hash), Token);
        await TenantArchive.Parse(before).RestoreAsync(other, Token);
        Assert.Empty((await TenantArchive.ReadAsync(other, true, Token)).Config.State.Keys);
        await again.StopAsync(Token);
    }

    [Fact]
    public async Task A_key_stays_deleted_when_the_database_loses_that_change()
    {
        ApiKey key = new("app", "hash", ApiScope.Rpc, null, null);
        string file = Path.Combine(_folder, "tenants.json");
        MemoryTenantStore store = new(TimeProvider.System);
        TenantRecord older = (await store.ExecuteAsync(new ImportConfig([key], []), Token)).Record;
        await store.ExecuteAsync(new RemoveKey(key.Hash), Token);
        TenantBackup backup = new(store, file, new AlarmRegistry(TimeProvider.System), new WebhookSeal(null));
        TestDuties running = await TestDuties.StartAsync(backup);
        await Fleet.HostApi.UntilAsync(() => Task.FromResult(File.Exists(file)));
        await store.ExecuteAsync(new RollBack(older), Token);
        await running.DisposeAsync();

        Assert.True(backup.IsFinal);
        Assert.Empty(TenantBackup.Load(file)!.Config.State.Keys);
        Assert.Empty((await TenantArchive.ReadAsync(store, false, Token)).Config.State.Keys);
    }

    [Fact]
    public async Task With_a_password_the_file_has_neither_secret_nor_url_of_a_webhook_and_both_come_back()
    {
        StoredWebhook hook = new("ledger", "https://hooks.invalid/token", "whsec_secret", [], "app", default);
        string file = Path.Combine(_folder, "tenants.json");
        MemoryTenantStore store = new(TimeProvider.System);
        await store.ExecuteAsync(new ImportConfig([], [hook]), Token);
        await (await TestDuties.StartAsync(Open(store, "password"))).DisposeAsync();
        Assert.DoesNotMatch("whsec_|token", await File.ReadAllTextAsync(file, Token));

        // A restore changes the file without the password.
        _ = TenantBackup.ForgetSecrets(file);
        MemoryTenantStore restored = new(TimeProvider.System);
        Assert.Contains("PRECONF_KEY_PASSWORD", Assert.Throws<StorageException>(() => Open(restored, null)).Remedy);
        await Open(restored, "password").StartAsync(Token);
        StoredWebhook back = Assert.Single((await TenantArchive.ReadAsync(restored, false, Token)).Config.State.Hooks);
        Assert.Equal((hook.Url, hook.Secret), (back.Url, back.Secret));

        TenantBackup Open(ITenantStore tenants, string? password) =>
            new(tenants, file, new AlarmRegistry(TimeProvider.System), new WebhookSeal(password));
    }

    private static async Task<string> DescribeAsync(ITenantStore store) =>
        JsonSerializer.Serialize(await TenantArchive.ReadAsync(store, true, Token), TenantArchive.Json);

    private static GrainTenantStore StoreOf(IHost host, int rollup) => new(
        new RollupGrains(host.Services.GetRequiredService<IGrainFactory>(), TestAccount.Of(rollup).Address),
        () => host.Services.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider));

    private Task<IHost> StartAsync() => new HostBuilder()
        .UseOrleans(silo => silo.AddPreconfCloud(new SiloOptions { DataFolder = _folder })
            .AddMemoryGrainStorage("PubSubStore").AddMemoryStreams(FeedStreams.Provider))
        .StartAsync(Token);

    private sealed record RollBack(TenantRecord To) : ITenantCommand
    {
        public string Part => TenantConfig.Part;

        public TenantReply ApplyTo(TenantRecord record, DateTimeOffset now) => new(To, null);
    }
}
