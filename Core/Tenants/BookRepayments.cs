namespace Cloud.Tenants;

/// <summary>Books what the treasury's totals have grown by, so that a repeated or older entry adds nothing.</summary>
/// <param name="At">L1's time.</param>
/// <param name="Repaid">All wei that it has repaid to this member.</param>
/// <param name="Others">All wei of this founder's fees that it has repaid to others.</param>
[GenerateSerializer, Immutable, Alias("BookRepayments")]
internal sealed record BookRepayments(DateTimeOffset At, decimal Repaid, decimal Others) : ITenantCommand<RollupBooks>
{
    /// <inheritdoc/>
    public TenantChange<RollupBooks> Apply(RollupBooks state, DateTimeOffset now)
    {
        decimal repaid = Math.Max(0, Repaid - state.Total.Repaid);
        decimal others = Math.Max(0, Others - state.Total.Others);
        return new(repaid + others == 0 ? state : state.With(At, sums => sums with
        {
            Income = sums.Income + repaid,
            Repaid = sums.Repaid + repaid,
            Others = sums.Others + others,
        }));
    }
}
