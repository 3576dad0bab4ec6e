namespace Cloud.L1.Contracts;

/// <summary>The default periods on a public L1 that differ between versions of the contract.</summary>
/// <param name="ProofWindow">Time in which an epoch may be proven.</param>
/// <param name="CloseDelay">Leaves the owner a week to notice, beside the 16 days that a remedy takes.</param>
/// <param name="AbsenceWindow">Time in which a validator answers a report. The present one outlasts a weekend.</param>
public sealed record PublicPeriods(TimeSpan ProofWindow, TimeSpan CloseDelay, TimeSpan AbsenceWindow)
{
    /// <summary>Seconds between Ethereum's blocks. A development L1 counts none, since tests move its clock.</summary>
    internal const uint L1BlockTime = 12;

    /// <summary>Those of a new rollup.</summary>
    internal static PublicPeriods Present { get; } =
        new(TimeSpan.FromDays(7), TimeSpan.FromDays(30), TimeSpan.FromDays(4));

    /// <summary>Seconds without a proof after which a standby takes over, where nobody has chosen them.</summary>
    /// <remarks>
    /// A chain counts as stalled when a proof is two days late. With a longer delay, a prover that always came in
    /// between would hold the owner's changes back for ever, also the one that replaces it.
    /// </remarks>
    internal static ulong StandbyDelayOf(RollupParameters parameters, bool isPublic)
    {
        ulong wanted = isPublic ? (ulong)TimeSpan.FromDays(2).TotalSeconds : 0;
        return (parameters with { StandbyDelay = wanted }).HasValidStandbyDelay
            ? wanted
            : (parameters.ProvingTime + parameters.ProofTime) / 2;
    }
}
