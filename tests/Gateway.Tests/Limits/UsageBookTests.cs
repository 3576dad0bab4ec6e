using Cloud.Gateway.Keys;
using Cloud.Gateway.Tests.Support;
using Cloud.Gateway.Webhooks;
using Cloud.Migrations;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Limits;

public sealed class UsageBookTests
{
    private const string Account = ApiKey.ConfiguredId;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_days_quota_counts_anew_at_midnight_and_a_months_on_its_first_day()
    {
        ManualTime time = new();
        using UsageBook book = BookOf(new MemoryTenantStore(time), time);
        KeyQuota quota = new(10, 25);
        DateTimeOffset midnight = UsageBook.ResetOf(QuotaPeriod.Day, time.GetUtcNow());
        Assert.Null(book.TryUse("a", quota, 10));
        Assert.Equal(new QuotaRefusal(QuotaPeriod.Day, 10, midnight), book.TryUse("a", quota, 1));
        Assert.Null(book.TryUse("b", quota, 10));
        time.Advance(midnight - time.GetUtcNow());
        Assert.Null(book.TryUse("a", quota, 10));
        time.Advance(TimeSpan.FromDays(1));
        DateTimeOffset month = UsageBook.ResetOf(QuotaPeriod.Month, time.GetUtcNow());
        Assert.Equal(new QuotaRefusal(QuotaPeriod.Month, 25, month), book.TryUse("a", quota, 6));
        Assert.Null(book.TryUse("a", quota, 5));
        KeyUsage usage = book.Find("a")!;
        Assert.Equal((5, 25, 25), (usage.Today.Units, usage.Month.Units, usage.Total.Units));
        Assert.Equal((1, 2), (usage.Today.Refused, usage.Month.Refused));
        time.Advance(month - time.GetUtcNow());
        usage = book.Find("a")!;
        Assert.Equal((0, 0, 25), (usage.Today.Units, usage.Month.Units, usage.Total.Units));
        Assert.Null(book.TryUse("a", quota, 10));
    }

    [Fact]
    public void A_file_that_holds_something_else_is_named()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "{");
            Assert.Contains(file, Assert.Throws<InvalidDataException>(() => TenantFiles.Read(new KeyOptions { UsageFile = file }, new WebhookOptions())).Message, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    [InlineData(5, 3)]
    public async Task A_quota_holds_over_all_gateways_within_two_percent_however_late_they_report(int count, int seed)
    {
        ManualTime time = new();
        MemoryTenantStore store = new(time) { IsShared = true };
        UsageBook[] books = [.. Enumerable.Range(0, count).Select(_ => BookOf(store, time))];
        Random random = new(seed);
        KeyQuota quota = new(10_000, null);
        int served = 0;
        for (int round = 0; round < 2000; round++)
        {
            UsageBook book = books[random.Next(count)];
            served += Enumerable.Range(0, random.Next(100)).Count(_ => book.TryUse(Account, quota, 5) is null) * 5;
            await books[random.Next(count)].SyncAsync(Token);
        }

        Assert.InRange(served, 10_000, 10_200);
        Assert.Equal(served, books[0].Stored.Months.Single().Counts.Units);
    }

    [Fact]
    public async Task A_report_whose_answer_is_lost_counts_once_and_in_the_month_of_its_requests()
    {
        ManualTime time = new();
        FaultyStore store = new(new MemoryTenantStore(time)) { LosesAnswers = true };
        using UsageBook book = BookOf(store, time);
        book.TryUse(Account, null, 7);
        await Assert.ThrowsAsync<TenantStoreException>(() => book.SyncAsync(Token));
        time.Advance(TimeSpan.FromDays(31));
        book.TryUse(Account, null, 1);
        store.LosesAnswers = false;
        await book.SyncAsync(Token);

        Assert.Equal((1, 8), (book.Find(Account)!.Month.Units, book.Find(Account)!.Total.Units));
        Assert.Equal([("2026-02", 1), ("2026-01", 7)], book.Stored.Months.Select(one => (one.Month, one.Counts.Units)));
    }

    private static UsageBook BookOf(ITenantStore store, TimeProvider time) =>
        new(store, new KeyCache(new KeyOptions(), time), time);
}
