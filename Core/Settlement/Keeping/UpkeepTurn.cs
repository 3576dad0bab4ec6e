using System.Collections.Immutable;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;

namespace Cloud.Settlement.Keeping;

/// <summary>When a joined member sends what anybody may send to L1: committee selection, prunes, outputs.</summary>
/// <remarks>
/// The loser of a race pays for a reverted transaction. The rollup's own installation sends at once. A member waits
/// for the second half of a slot of its own, so two members never send together.
/// </remarks>
/// <param name="Clock">The contract's time.</param>
/// <param name="L1BlockTime">Seconds between two L1 blocks, at most a slot.</param>
public readonly record struct UpkeepTurn(RollupClock Clock, uint L1BlockTime)
{
    /// <summary>Whether it is a member's turn. Without a committee it is everybody's.</summary>
    /// <param name="validators">The member's validators.</param>
    /// <param name="timestamp">Time of L1's newest block, Unix seconds.</param>
    /// <param name="committeeOf">The committee of an epoch; null if L1 has none.</param>
    /// <returns>True if it should send what is due.</returns>
    public bool IsOf(ImmutableArray<Address> validators, ulong timestamp, Func<ulong, Committee?> committeeOf)
    {
        ArgumentNullException.ThrowIfNull(committeeOf);
        return Clock.SlotAt(timestamp) is { } slot
            && timestamp - Clock.StartOf(slot) >= (Clock.SlotDuration - L1BlockTime) / 2
            && (committeeOf(Clock.EpochOf(slot)) is not { } committee
                || validators.Contains(committee.ProposerAt(slot)));
    }
}
