using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>What an installation has earned, and paid on L1, as far as no reorganisation can take it back.</summary>
/// <param name="OpenedAt">L1's time at the first entry; null before it.</param>
/// <param name="UpdatedAt">L1's time at the last entry.</param>
/// <param name="NextCheckpoint">The number of the first checkpoint that is not booked.</param>
/// <param name="Total">Since <paramref name="OpenedAt"/>.</param>
/// <param name="Days">The newest days that have an entry, newest first.</param>
/// <param name="Checkpoints">The newest ones, newest first.</param>
/// <param name="Keys">The keys that pay, as they were last read.</param>
/// <param name="NextNonces">For each key, the nonce after its last booked transaction.</param>
/// <param name="Unbooked">Transactions that were sent, and whose nonce is not booked.</param>
/// <param name="Repayments">The treasury's totals as far as they are booked; null before the first reading.</param>
[GenerateSerializer, Immutable, Alias("RollupBooks")]
internal sealed record RollupBooks(
    DateTimeOffset? OpenedAt,
    DateTimeOffset? UpdatedAt,
    ulong NextCheckpoint,
    BookedSums Total,
    ImmutableArray<BookedDay> Days,
    ImmutableArray<BookedCheckpoint> Checkpoints,
    ImmutableArray<PayerKey> Keys,
    ImmutableDictionary<string, ulong> NextNonces,
    ImmutableArray<UnbookedTransaction> Unbooked,
    RepaidTotals? Repayments = null) : ITenantState<RollupBooks>
{
    /// <summary>Most days that are kept: two years.</summary>
    public const int MaxDays = 731;

    /// <summary>Most checkpoints that are kept: a day of slots of 72 s.</summary>
    public const int MaxCheckpoints = 1_200;

    /// <summary>Whole days before the present one whose costs count for a runway.</summary>
    private const int RunwayDays = 7;

    /// <inheritdoc/>
    public static string Part => "books";

    /// <inheritdoc/>
    public static RollupBooks Empty { get; } =
        new(null, null, 0, BookedSums.None, [], [], [], ImmutableDictionary<string, ulong>.Empty, []);

    /// <summary>Wei that a key has paid for each day of the last week; null while it has paid nothing.</summary>
    public decimal? DailyCostOf(PayerRole role)
    {
        if (OpenedAt is not { } opened || UpdatedAt is not { } until)
        {
            return null;
        }

        DateTime from = until.UtcDateTime.Date.AddDays(-RunwayDays);
        decimal days = (decimal)(until.UtcDateTime - (opened.UtcDateTime > from ? opened.UtcDateTime : from)).TotalDays;
        decimal wei = Days.TakeWhile(day => day.Date >= DateOnly.FromDateTime(from)).Sum(day => day.Sums.CostOf(role));

        // Over less than a minute the quotient means nothing, and could overflow.
        return wei > 0 && days > 0 ? Math.Ceiling(wei / Math.Max(days, 1m / 1_440)) : null;
    }

    /// <summary>Seconds for which a key's balance lasts at its daily cost, without refills.</summary>
    public double? RunwayOf(PayerKey key) =>
        (double)key.Balance / (double?)DailyCostOf(key.Role) * TimeSpan.FromDays(1).TotalSeconds;

    /// <summary>Changes the total, and the sums of the day of a time.</summary>
    public RollupBooks With(DateTimeOffset at, Func<BookedSums, BookedSums> change)
    {
        DateOnly date = DateOnly.FromDateTime(at.UtcDateTime);
        BookedDay day = new(date, change(Days.FirstOrDefault(one => one.Date == date)?.Sums ?? BookedSums.None));
        return this with
        {
            Total = change(Total),
            Days =
                [.. Days.Where(one => one.Date != date).Append(day).OrderByDescending(one => one.Date).Take(MaxDays)],
        };
    }

    /// <summary>Whether a transaction's nonce is booked, with it or with another one.</summary>
    public bool HasBooked(UnbookedTransaction sent) => sent.Nonce < NextNonces.GetValueOrDefault(sent.From);
}

/// <summary>A calendar day of UTC.</summary>
[GenerateSerializer, Immutable, Alias("BookedDay")]
internal sealed record BookedDay(DateOnly Date, BookedSums Sums);

/// <summary>A finalized checkpoint: when it was built, its base fees, and its share of its posting, in wei.</summary>
/// <remarks>Its tips count only if this installation got them.</remarks>
[GenerateSerializer, Immutable, Alias("BookedCheckpoint")]
internal sealed record BookedCheckpoint(
    ulong Number, ulong Slot, DateTimeOffset At, decimal Income, decimal Cost, decimal Tips = 0);

/// <summary>A key that pays on L1, with its balance in wei.</summary>
[GenerateSerializer, Immutable, Alias("PayerKey")]
internal sealed record PayerKey(PayerRole Role, string Address, decimal Balance);

/// <summary>A transaction that a key has sent to L1.</summary>
[GenerateSerializer, Immutable, Alias("UnbookedTransaction")]
internal sealed record UnbookedTransaction(PayerRole Role, string From, ulong Nonce, string Hash);
