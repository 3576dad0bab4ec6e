using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Status;

/// <summary>The rules of the books, and their documents.</summary>
public sealed class BooksTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly string Key = $"0x{new string('a', 40)}";

    private RollupBooks _books = RollupBooks.Empty;

    [Fact]
    public void A_nonce_and_a_checkpoint_count_once_whoever_books_them_again()
    {
        UnbookedTransaction replacement = Sent(0) with { Hash = "replacement" };
        Apply(new RecordSent([Sent(0), replacement, Sent(1)]));
        BookFinal final = new(Start, [new(replacement, Start, 7)], [new(1, 1, Start, 5, 7)], 2, []);
        Apply(final);
        RollupBooks once = _books;

        Apply(new RecordSent([Sent(0), Sent(1)]));
        Apply(final with { At = Start.AddHours(1), Payments = [new(Sent(0), Start, 6)] });
        Assert.Same(once, _books);
        Assert.Equal((new BookedSums(5, 7, 0, 0), Sent(1)), (_books.Total, _books.Unbooked.Single()));
    }

    [Fact]
    public void Revoked_income_leaves_the_books_once_and_its_costs_stay()
    {
        Book(0, cost: 1, income: 10);
        Book(1, cost: 2, income: 20);
        Book(2, cost: 3, income: 40);
        UnbookIncome revoked = new(_books.Checkpoints[0], new DateOnly(2026, 1, 2), _books.Checkpoints[1].Number);
        Apply(revoked);
        Book(1, cost: 2, income: 20);
        Apply(revoked);

        Assert.Equal((30, 6), (_books.Total.Income, _books.Total.Cost()));
        Assert.Equal([0, 20, 10], _books.Days.Select(static day => day.Sums.Income));
    }

    [Fact]
    public void After_five_years_the_books_are_small_and_the_total_has_everything()
    {
        for (ulong day = 0; day < 1_826; day++)
        {
            Apply(new RecordSent([Sent(day)]));
            Book(day, 1_000_000_000_000_000_001m, 2_000_000_000_000_000_000m);
        }

        Apply(new RecordSent([.. Enumerable.Range(0, 100).Select(static i => Sent(9_999) with { Hash = $"{i}" })]));
        Assert.Equal((731, 1_200, 32), (_books.Days.Length, _books.Checkpoints.Length, _books.Unbooked.Length));
        Assert.Equal(1_826 * 999_999_999_999_999_999m, _books.Total.Margin());
        Assert.InRange(JsonSerializer.SerializeToUtf8Bytes(_books, TenantArchive.Json).Length, 1, 300_000);
    }

    [Fact]
    public void Income_counts_for_the_day_of_its_blocks_and_a_loss_is_a_negative_margin()
    {
        Book(0, cost: 10, income: 4);
        Apply(new BookFinal(Start.AddDays(1), [], [new(2, 2, Start.AddHours(23), 1, 3)], 3, []));

        JsonElement books = Written(BooksDocument.Of(_books, 31));
        new SchemaCheck().Answers("/api/v1/books", books);
        JsonElement day = books.GetProperty("days").EnumerateArray().Single();
        Assert.Equal(
            ("2026-01-01", "-5"), ($"{day.GetProperty("date")}", $"{day.GetProperty("sums").GetProperty("margin")}"));

        PageDocument<BooksDocument.Checkpoint> page = BooksDocument.CheckpointsOf(_books, null, 1);
        new SchemaCheck().Answers("/api/v1/books/checkpoints", Written(page));
        Assert.Equal(("-2", "2"), (page.Items.Single().Margin, page.Next));
        page = BooksDocument.CheckpointsOf(_books, 2, 1);
        Assert.Equal(("-6", null), (page.Items.Single().Margin, page.Next));
    }

    [Fact]
    public void A_member_earns_its_tips_and_each_repayment_once_and_no_base_fees()
    {
        Apply(new BookFinal(Start, [], [new(1, 1, Start, 500, 7, Tips: 3)], 2, [], EarnsBaseFees: false));
        foreach (decimal total in (decimal[])[0, 10, 10, 30, 10])
        {
            Repay(isFounder: false, total, total);
        }

        Assert.Equal(new BookedSums(33, 0, 0, 0, Tips: 3, Repaid: 30), _books.Total);
    }

    [Theory]
    [InlineData(false, 17, 0)]
    [InlineData(true, 0, 103)]
    public void A_former_paying_key_stays_in_the_books_and_a_new_one_brings_no_past(
        bool isFounder, int repaid, int others)
    {
        Repay(isFounder, all: 0, 0);
        Repay(isFounder, all: 110, 10);

        // The new key has got 100 as somebody else's. Then another process, which does not know it yet, reports.
        Repay(isFounder, all: 110, 10, 100);
        Repay(isFounder, all: 120, 12);
        _books = JsonSerializer.SerializeToElement(_books, TenantArchive.Json)
            .Deserialize<RollupBooks>(TenantArchive.Json)!;
        Repay(isFounder, all: 120, 12, 105);
        Assert.Equal(new BookedSums(repaid, 0, 0, 0, Repaid: repaid, Others: others), _books.Total);
    }

    [Fact]
    public void A_runway_follows_the_cost_of_the_last_week()
    {
        for (ulong day = 0; day < 30; day++)
        {
            Book(day, cost: day < 20 ? 900 : 100, income: 0);
        }

        PayerKey[] keys = [new(PayerRole.Publisher, Key, 1_000), new(PayerRole.Keeper, Key, 1_000)];
        Apply(new BookFinal(Start.AddDays(30), [], [], 0, [.. keys]));
        Assert.Equal([TimeSpan.FromDays(10).TotalSeconds, null], keys.Select(_books.RunwayOf));
    }

    [Fact]
    public async Task A_copy_of_an_earlier_release_has_empty_books()
    {
        TenantArchive archive = await TenantArchive.ReadAsync(
            new MemoryTenantStore(TimeProvider.System), withBacklog: true, TestContext.Current.CancellationToken);
        JsonObject file = JsonSerializer.SerializeToNode(archive, TenantArchive.Json)!.AsObject();
        Assert.True(file.Remove("books"));
        Assert.Same(RollupBooks.Empty, TenantArchive.Parse(file.ToJsonString()).Books.State);
    }

    private static UnbookedTransaction Sent(ulong nonce) => new(PayerRole.Publisher, Key, nonce, $"{nonce}");

    private static JsonElement Written(object document) => JsonElement.Parse(StatusJson.Write(document));

    private void Repay(bool isFounder, decimal all, params decimal[] keys) => Apply(new BookRepayments(
        Start, new(all, keys.Index().ToImmutableDictionary(key => $"{key.Index}", key => key.Item)), isFounder));

    private void Book(ulong day, decimal cost, decimal income)
    {
        DateTimeOffset at = Start.AddDays(day);
        Apply(new BookFinal(at, [new(Sent(day), at, cost)], [new(day + 1, day, at, income, cost)], day + 2, []));
    }

    private void Apply<T>(T command)
        where T : ITenantCommand<RollupBooks> => _books = command.Apply(_books, Start).State;
}
