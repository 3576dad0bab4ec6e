using Cloud.Gateway.Keys;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Tests.Support;
using Cloud.Tenants;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Gateway.Tests.Keys;

/// <summary>No part of the tenants' state grows without bound.</summary>
public sealed class TenantBoundsTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Usage_keeps_three_years_and_few_reporters_and_transactions()
    {
        TenantUsage usage = TenantUsage.Empty;
        for (int day = 0; day < 1500; day++)
        {
            usage = new BookL1Cost($"{day}", Start.AddDays(day), 1).Apply(usage, Start).State;
            usage = new ReportUsage(new($"gateway-{day}", 1, Start), [], []).Apply(usage, Start).State;
        }

        Assert.Equal((36, 129, 256), (usage.Months.Length, usage.Reporters.Length, usage.Booked.Length));
        Assert.Equal("2030-02", usage.Months[0].Month);
    }

    [Fact]
    public void Refused_requests_push_no_action_out_of_the_audit_log()
    {
        AuditEntry action = new(Start, "admin", "::1", "create-key", "app", 200);
        TenantAudit audit = TenantAudit.Of([action, .. Enumerable.Repeat(action with { Status = 403 }, 5000)]);
        Assert.Equal((action, 1 + TenantAudit.MaxRefused), (audit.Entries[0], audit.Entries.Length));
        Assert.Equal(TenantAudit.MaxAccepted, TenantAudit.Of(Enumerable.Repeat(action, 5000)).Entries.Length);
    }

    [Fact]
    public async Task A_key_that_is_refused_again_and_again_causes_few_writes()
    {
        ManualTime time = new();
        AuditLog log = new(new KeyOptions(), new MemoryTenantStore(time), time, NullLogger<AuditLog>.Instance);
        foreach (int status in Enumerable.Repeat(403, 1000).Append(200))
        {
            await log.AddAsync(new AuditEntry(Start, "app", "::1", "drain", "", status));
        }

        AuditEntry[] entries = await log.ReadAsync(2000, TestContext.Current.CancellationToken);
        Assert.Equal((31, 200), (entries.Length, entries[0].Status));
    }

    [Fact]
    public void No_key_is_added_beyond_the_limit_or_by_a_deleted_key()
    {
        TenantConfig full =
            TenantConfig.Empty with { Keys = [.. Enumerable.Range(0, TenantConfig.MaxKeys).Select(Key)] };
        Assert.Equal(TenantRefusal.TooMany, new AddKey(Key(-1), Key(0)).Apply(full, Start).Refusal);
        Assert.Equal(TenantRefusal.Revoked, new AddKey(Key(-1), Key(0)).Apply(TenantConfig.Empty, Start).Refusal);
    }

    [Fact]
    public void Keys_of_one_name_from_two_gateways_files_are_both_imported()
    {
        ImportConfig import = new([Key(1), Key(2) with { Id = "key1" }], []);
        Assert.Equal(["key1", "key1-2"], import.Apply(TenantConfig.Empty, Start).State.Keys.Select(key => key.Id));
    }

    [Fact]
    public void Of_two_histories_of_keys_the_one_that_was_changed_last_is_restored()
    {
        ApiKey host = Key(0) with { Id = ApiKey.ConfiguredId };
        TenantRecord backup = Apply(TenantRecord.None, new AddKey(Key(1), host), 0);
        TenantRecord longer = Apply(Apply(backup, new AddKey(Key(2), host), 1), new AddKey(Key(3), host), 2);
        TenantRecord later = Apply(backup, new RemoveKey(Key(1).Hash), 3);
        Assert.Empty(Apply(longer, new RestorePart(TenantConfig.Part, later), 4).As<TenantConfig>().Keys);

        static TenantRecord Apply(TenantRecord record, ITenantCommand command, int hours) =>
            command.ApplyTo(record, Start.AddHours(hours)).Record;
    }

    [Fact]
    public void A_gateway_that_lags_gets_the_webhook_lease_last_and_loses_it_to_any_other()
    {
        WebhookQueue queue = Lead(WebhookQueue.Empty, "dead", false, 0);
        Assert.Equal("dead", Lead(queue, "late", true, 5).Lease.Holder);
        queue = Lead(queue, "late", true, 8);
        Assert.Equal(("late", "sound"), (queue.Lease.Holder, Lead(queue, "sound", false, 8).Lease.Holder));

        static WebhookQueue Lead(WebhookQueue queue, string gateway, bool isBehind, int seconds) =>
            new LeadWebhooks(gateway, [], 0, [], null, false, isBehind).Apply(queue, Start.AddSeconds(seconds)).State;
    }

    private static ApiKey Key(int number) => new($"key{number}", $"hash{number}", ApiScope.Rpc, null, null);
}
