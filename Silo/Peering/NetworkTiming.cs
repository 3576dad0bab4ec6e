using Cloud.Protocol.Time;

namespace Cloud.Silo.Peering;

/// <summary>The time that a proposer allows for the network between installations.</summary>
internal static class NetworkTiming
{
    /// <summary>The shortest average time between flashblocks that close early.</summary>
    /// <remarks>Every node of the rollup verifies, executes, stores and relays each one, however small it is.</remarks>
    internal static readonly TimeSpan FlashblockSpacing = TimeSpan.FromMilliseconds(50);

    /// <summary>Chooses the budget for one way to a quorum.</summary>
    /// <param name="timing">The rollup's timing.</param>
    /// <param name="budgets">The node's budgets within one installation.</param>
    /// <param name="wanted">The setting; null for that of a public network, halved until the timing has room.</param>
    /// <exception cref="RollupStartException">The timing has no room for the setting.</exception>
    internal static TimeSpan PropagationOf(ConsensusTiming timing, LocalBudgets budgets, TimeSpan? wanted)
    {
        TimeSpan time = wanted ?? LocalBudgets.Network.Propagation;
        while (Timetable.Create(timing, budgets with { Propagation = time })
            is TimetableResult<Timetable>.Refused refused)
        {
            if (wanted is not null)
            {
                throw new RollupStartException(
                    $"Silo:Peers:Propagation does not fit this rollup. {refused.Refusals[0].Message}",
                    "Choose a shorter time, or remove the setting.");
            }

            time /= 2;
            if (time <= budgets.Propagation || time < TimeSpan.FromMilliseconds(1))
            {
                return budgets.Propagation;
            }
        }

        return time;
    }
}
