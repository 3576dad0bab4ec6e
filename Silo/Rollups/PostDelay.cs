using Cloud.Deployment.Genesis;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;
using Cloud.Settlement.Publishing;
using static System.FormattableString;

namespace Cloud.Silo.Rollups;

/// <summary>How long a rollup's checkpoints wait to save money, see <see cref="SiloOptions.MaxPostDelay"/>.</summary>
public static class PostDelay
{
    /// <summary>Gives the setting its default, and checks it.</summary>
    /// <param name="setting">The setting; null for the default.</param>
    /// <param name="genesis">The rollup.</param>
    /// <param name="l1ChainId">L1's chain id.</param>
    /// <returns>Zero for a rollup that cannot run ahead of L1.</returns>
    /// <exception cref="RollupStartException">The setting is too long for the rollup's bound.</exception>
    public static TimeSpan Of(TimeSpan? setting, GenesisConfig genesis, ulong l1ChainId) =>
        Choose(setting, genesis, SavesMoneyOn(l1ChainId));

    /// <summary>Whether checkpoints wait by default. On a development chain ether is free.</summary>
    internal static bool SavesMoneyOn(ulong l1ChainId) => !RollupPlan.IsDevelopmentChain(l1ChainId);

    /// <summary>The same for an L1 on which checkpoints wait by default, or do not.</summary>
    internal static TimeSpan Choose(TimeSpan? setting, GenesisConfig genesis, bool savesMoney)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (genesis.Backlog is not { } backlog)
        {
            return TimeSpan.Zero;
        }

        TimeSpan bound = genesis.Timing.Slot * backlog.MaxSlots;
        TimeSpan most = bound * WaitRule.ShareOfBound;
        return setting > most
            ? throw new RollupStartException(
                Invariant($"Silo:MaxPostDelay is {setting:c}, above three quarters of the rollup's bound, {bound:c}"),
                Invariant($"set it to at most {most:c}, or leave it out"))
            : setting ?? genesis.Timing.Slot * (savesMoney ? BacklogRules.DefaultWait(backlog.MaxSlots) : 0);
    }

    /// <summary>The rule for the publisher.</summary>
    /// <param name="delay">What <see cref="Of"/> gave.</param>
    /// <param name="timing">The rollup's timing.</param>
    /// <param name="clock">The contract's time.</param>
    /// <returns>The rule.</returns>
    public static WaitRule RuleOf(TimeSpan delay, ConsensusTiming timing, RollupClock clock)
    {
        ArgumentNullException.ThrowIfNull(timing);

        // A lock comes at the start of its slot, or at its end if the slot is built in its own time. At least half of
        // the window is left for a checkpoint that gets none.
        ulong halves = timing.Profile == TimingProfile.Sequential ? Math.Min(2, clock.InclusionWindow) : 1;
        return new WaitRule(clock, (ulong)delay.TotalSeconds, clock.SlotDuration * halves / 2);
    }
}
