using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>Books what the treasury's totals have grown by, so that a repeated or older entry adds nothing.</summary>
/// <remarks>A key counts as the installation's from the first entry that names it, and stays so.</remarks>
/// <param name="At">L1's time.</param>
/// <param name="Totals">As of a final block.</param>
/// <param name="IsFounder">Whether the treasury repays others from this installation's income.</param>
[GenerateSerializer, Immutable, Alias("BookRepayments")]
internal sealed record BookRepayments(DateTimeOffset At, RepaidTotals Totals, bool IsFounder)
    : ITenantCommand<RollupBooks>
{
    /// <inheritdoc/>
    public TenantChange<RollupBooks> Apply(RollupBooks state, DateTimeOffset now)
    {
        if (state.Repayments is not { } last)
        {
            return new(state with { Repayments = Totals });
        }

        if (!Totals.Follows(last))
        {
            return new(state);
        }

        decimal own = last.ToKeys.Sum(key => Totals.ToKeys[key.Key] - key.Value);
        (decimal repaid, decimal others) = IsFounder ? (0m, Totals.ToAll - last.ToAll - own) : (own, 0m);
        RollupBooks books = state with { Repayments = Totals };
        return new(repaid + others == 0 ? books : books.With(At, sums => sums with
        {
            Income = sums.Income + repaid,
            Repaid = sums.Repaid + repaid,
            Others = sums.Others + others,
        }));
    }
}

/// <summary>Wei that the treasury has ever repaid: to anybody, and to each present or former paying key.</summary>
[GenerateSerializer, Immutable, Alias("RepaidTotals")]
internal sealed record RepaidTotals(decimal ToAll, ImmutableDictionary<string, decimal> ToKeys)
{
    /// <summary>Whether it has all that another reading has, and something more.</summary>
    public bool Follows(RepaidTotals last) => last.ToKeys.Keys.All(ToKeys.ContainsKey)
        && (ToAll > last.ToAll || (ToAll == last.ToAll && ToKeys.Count > last.ToKeys.Count));
}
