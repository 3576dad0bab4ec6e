using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>What the API keys of a rollup have used on all gateways, and what the rollup has cost on L1.</summary>
/// <param name="Keys">By the key's name.</param>
/// <param name="Months">Newest first.</param>
/// <param name="Reporters">The last report of each gateway, newest first.</param>
/// <param name="Booked">The newest L1 transactions in <paramref name="Months"/>, newest first.</param>
/// <param name="Imported">Hashes of the usage files that were imported.</param>
[GenerateSerializer, Immutable, Alias("TenantUsage")]
internal sealed record TenantUsage(
    ImmutableDictionary<string, KeyUsage> Keys,
    ImmutableArray<MonthUsage> Months,
    ImmutableArray<UsageReporter> Reporters,
    ImmutableArray<string> Booked,
    ImmutableArray<string> Imported) : ITenantState<TenantUsage>
{
    /// <summary>Most months that are kept.</summary>
    public const int MaxMonths = 36;

    /// <inheritdoc/>
    public static string Part => "usage";

    /// <inheritdoc/>
    public static TenantUsage Empty { get; } = new(ImmutableDictionary<string, KeyUsage>.Empty, [], [], [], []);

    /// <summary>With more usage.</summary>
    public TenantUsage Plus(IEnumerable<KeyUsage> keys, IEnumerable<MonthUsage> months) => this with
    {
        Keys = keys.Aggregate(
            Keys, static (all, more) => all.SetItem(more.Id, more.Plus(all.GetValueOrDefault(more.Id)))),
        Months =
        [
            .. Months.Concat(months)
                .GroupBy(static month => month.Month, static (_, same) => same.Aggregate((one, two) => one.Plus(two)))
                .OrderByDescending(static month => month.Month, StringComparer.Ordinal)
                .Take(MaxMonths),
        ],
    };
}

/// <summary>The last report of a gateway process.</summary>
[GenerateSerializer, Immutable, Alias("UsageReporter")]
internal sealed record UsageReporter(string Gateway, long Number, DateTimeOffset At);

/// <summary>Adds what a gateway has counted. A report that is sent again counts once.</summary>
[GenerateSerializer, Immutable, Alias("ReportUsage")]
internal sealed record ReportUsage(
    UsageReporter From, ImmutableArray<KeyUsage> Keys, ImmutableArray<MonthUsage> Months) : ITenantCommand<TenantUsage>
{
    private const int MaxReporters = 128;

    /// <inheritdoc/>
    public TenantChange<TenantUsage> Apply(TenantUsage state, DateTimeOffset now) =>
        new(state.Reporters.Any(last => last.Gateway == From.Gateway && last.Number >= From.Number)
            ? state
            : state.Plus(Keys, Months) with
            {
                Reporters = [From, .. state.Reporters.Where(last => last.Gateway != From.Gateway).Take(MaxReporters)],
            });
}

/// <summary>Forgets the usage of all keys but some.</summary>
[GenerateSerializer, Immutable, Alias("RetainUsage")]
internal sealed record RetainUsage(ImmutableArray<string> Accounts) : ITenantCommand<TenantUsage>
{
    /// <inheritdoc/>
    public TenantChange<TenantUsage> Apply(TenantUsage state, DateTimeOffset now) =>
        new(state.Keys.Keys.Except(Accounts).ToArray() is [_, ..] gone
            ? state with { Keys = state.Keys.RemoveRange(gone) }
            : state);
}

/// <summary>Adds the fee of a mined L1 transaction. One that is seen again counts once.</summary>
[GenerateSerializer, Immutable, Alias("BookL1Cost")]
internal sealed record BookL1Cost(string Transaction, DateTimeOffset MinedAt, decimal Wei) : ITenantCommand<TenantUsage>
{
    /// <summary>More than one round of bookkeeping has, which is repeated after a failure.</summary>
    public const int Remembered = 256;

    /// <inheritdoc/>
    public TenantChange<TenantUsage> Apply(TenantUsage state, DateTimeOffset now) =>
        new(state.Booked.Contains(Transaction)
            ? state
            : state.Plus([], [new MonthUsage(MonthUsage.NameOf(MinedAt), UsageCounts.None, 1, Wei)]) with
            {
                Booked = [Transaction, .. state.Booked.Take(Remembered - 1)],
            });
}

/// <summary>Adds the usage file of an earlier release, once.</summary>
[GenerateSerializer, Immutable, Alias("ImportUsage")]
internal sealed record ImportUsage(string FileHash, ImmutableArray<KeyUsage> Keys) : ITenantCommand<TenantUsage>
{
    /// <inheritdoc/>
    public TenantChange<TenantUsage> Apply(TenantUsage state, DateTimeOffset now) =>
        new(state.Imported.Contains(FileHash)
            ? state
            : state.Plus(Keys, Keys.Select(MonthOf)) with { Imported = state.Imported.Add(FileHash) });

    private static MonthUsage MonthOf(KeyUsage key) => new(MonthUsage.NameOf(key.LastUsedAt), key.Month, 0, 0);
}
