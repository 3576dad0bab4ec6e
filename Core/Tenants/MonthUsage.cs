using System.Globalization;

namespace Cloud.Tenants;

/// <summary>What a rollup used in a calendar month of UTC. It stays when keys are deleted.</summary>
/// <param name="Month">Such as <c>2026-12</c>.</param>
/// <param name="Counts">The requests with an API key.</param>
/// <param name="L1Transactions">The rollup's mined L1 transactions.</param>
/// <param name="L1CostWei">Their fees for gas and blob gas. A decimal is exact up to 7.9e28 wei.</param>
[GenerateSerializer, Immutable, Alias("MonthUsage")]
internal sealed record MonthUsage(string Month, UsageCounts Counts, long L1Transactions, decimal L1CostWei)
{
    /// <summary>The format of a month's name.</summary>
    public const string Format = "yyyy-MM";

    /// <summary>The name of the month of a time.</summary>
    public static string NameOf(DateTimeOffset at) => at.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);

    /// <summary>Both together.</summary>
    public MonthUsage Plus(MonthUsage other) =>
        new(Month, Counts.Plus(other.Counts), L1Transactions + other.L1Transactions, L1CostWei + other.L1CostWei);
}
