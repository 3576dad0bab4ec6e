using Cloud.L1.Contracts;

namespace Cloud.Deployment.Plans;

/// <summary>How long users can wait after a change is scheduled, and still be paid before it runs.</summary>
/// <remarks>It mirrors <c>_isStalled</c> in contracts/src/Challenges.sol. All times are seconds.</remarks>
internal static class ReactionTime
{
    /// <summary>What a new rollup on a public L1 leaves by default.</summary>
    public const ulong Wanted = 7 * Day;

    private const ulong Day = 86_400;

    /// <summary>The time that is left with a pause, and with a chain that is as late as it may be.</summary>
    /// <param name="contract">The contract's version.</param>
    /// <param name="delay">The governance delay.</param>
    /// <param name="exitTime">What a forced withdrawal takes.</param>
    /// <param name="maxPause">What a pause lasts.</param>
    public static ulong Of(IRollupContract contract, ulong delay, ulong exitTime, ulong maxPause)
    {
        ulong spare = delay - Math.Min(delay, exitTime + maxPause);
        return spare - contract.SlackOf(spare);
    }

    /// <summary>Such as <c>7.8 days</c>, rounded down.</summary>
    public static string InDays(ulong time) => FormattableString.Invariant($"{time * 10 / Day / 10.0:0.#} days");

    /// <summary>The fewest whole days of governance delay that leave <see cref="Wanted"/>.</summary>
    internal static ulong DelayFor(RollupParameters parameters) =>
        (parameters.ExitTime + parameters.MaxPause + NewestContract.MostSlack + Wanted + Day - 1) / Day * Day;
}
