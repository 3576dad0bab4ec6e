using System.Collections.Immutable;
using System.Globalization;
using Cloud.Tenants;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Books.</summary>
internal sealed record BooksDocument(
    DateTimeOffset? OpenedAt,
    DateTimeOffset? UpdatedAt,
    DateTimeOffset? IncomeThrough,
    BooksDocument.Sums Total,
    ImmutableArray<BooksDocument.Day> Days,
    ImmutableArray<BooksDocument.Key> Keys)
{
    /// <summary>The totals, the keys and the newest days.</summary>
    public static BooksDocument Of(RollupBooks books, int days) => new(
        books.OpenedAt,
        books.UpdatedAt,
        books.Checkpoints.FirstOrDefault()?.At,
        SumsOf(books.Total),
        [.. books.Days.Take(days).Select(static day => new Day(day.Date, SumsOf(day.Sums)))],
        [
            .. books.Keys.Select(key => new Key(
                key.Role,
                key.Address,
                Text(key.Balance),
                books.DailyCostOf(key.Role) is { } wei ? Text(wei) : null,
                books.RunwayOf(key) is { } seconds ? Math.Floor(seconds * 1_000) : null)),
        ]);

    /// <summary>Checkpoints below a number, newest first.</summary>
    public static PageDocument<Checkpoint> CheckpointsOf(RollupBooks books, ulong? before, int limit)
    {
        BookedCheckpoint[] rest = [.. books.Checkpoints.Where(one => !(one.Number >= before))];
        return new(
            [
                .. rest.Take(limit).Select(static one => new Checkpoint(
                    one.Number, one.Slot, one.At, Text(one.Income), Text(one.Cost), Text(one.Income - one.Cost))),
            ],
            rest.Length > limit ? rest[limit - 1].Number.ToString(CultureInfo.InvariantCulture) : null);
    }

    private static Sums SumsOf(BookedSums sums) => new(
        Text(sums.Income),
        Text(sums.Cost()),
        Text(sums.Margin()),
        Text(sums.Publisher),
        Text(sums.Keeper),
        Text(sums.Prover),
        Text(sums.Tips),
        Text(sums.Repaid),
        Text(sums.Others));

    private static string Text(decimal wei) => wei.ToString("0", CultureInfo.InvariantCulture);

    /// <summary>Schema BookedSums.</summary>
    internal sealed record Sums(
        string Income, string Cost, string Margin, string Publisher, string Keeper, string Prover,
        string Tips, string Repaid, string Others);

    /// <summary>Schema BookedDay.</summary>
    internal sealed record Day(DateOnly Date, Sums Sums);

    /// <summary>Schema PayerKey.</summary>
    internal sealed record Key(PayerRole Role, string Address, string Balance, string? DailyCost, double? RunwayMs);

    /// <summary>Schema BookedCheckpoint.</summary>
    internal sealed record Checkpoint(
        ulong Number, ulong Slot, DateTimeOffset BuiltAt, string Income, string Cost, string Margin);
}
