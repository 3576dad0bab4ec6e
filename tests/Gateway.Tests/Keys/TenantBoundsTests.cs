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

    private static ApiKey Key(int number) => new($"key{number}", $"hash{number}", ApiScope.Rpc, null, null);
}
