using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum;
using Cloud.Execution.Processing;

namespace Cloud.Deployment.Governance;

/// <summary>Which rules the L2's blocks have, and up to which time this process can tell.</summary>
/// <remarks>Whoever builds, attests, proves or vetoes a block asks <see cref="FindObstacle"/> first.</remarks>
public sealed class ForkSchedule
{
    // In the order in which they apply. Of two for one limit at one time, the lower comes last and so counts.
    private readonly (ulong Time, CapacityFork Capacity)[] _capacities;

    /// <summary>Adds L1's forks to those of the genesis file. Of two times for one fork the earlier counts.</summary>
    /// <param name="genesis">The rules of the genesis file.</param>
    /// <param name="forks">The contract's list.</param>
    /// <param name="fixedUntil">Unix seconds before which governance can no longer change the list.</param>
    public ForkSchedule(ChainConfig genesis, ImmutableArray<L2Fork> forks, ulong fixedUntil)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        FixedUntil = fixedUntil;
        Unknown = forks.Where(static fork => !fork.IsKnown).MinBy(static fork => fork.Time);
        _capacities =
        [
            .. from fork in forks
               where fork.Capacity is not null
               orderby fork.Time, fork.Capacity!.PerSecond descending
               select (fork.Time, fork.Capacity!),
        ];
        Chain = genesis with
        {
            PragueTime = Earliest(Fork.Prague, genesis.PragueTime),
            OsakaTime = Earliest(Fork.Osaka, genesis.OsakaTime),
        };

        ulong? Earliest(Fork rules, ulong? own) =>
            forks.Where(fork => fork.Rules == rules).Select(static fork => (ulong?)fork.Time).Append(own).Min();
    }

    /// <summary>The rules for the EVM.</summary>
    public ChainConfig Chain { get; }

    /// <summary>Unix seconds before which governance can no longer change the list.</summary>
    public ulong FixedUntil { get; }

    /// <summary>The first fork whose rules this release does not have; null for none.</summary>
    public L2Fork? Unknown { get; }

    /// <summary>A genesis with the limits that forks have set by a time; the same object where none has.</summary>
    internal GenesisConfig LimitsAt(GenesisConfig genesis, ulong timestamp) => _capacities
        .TakeWhile(fork => fork.Time <= timestamp)
        .Aggregate(genesis, static (before, fork) => fork.Capacity.ApplyTo(before));

    /// <summary>Says why a block must not be executed. Its result could differ from that of correct nodes.</summary>
    /// <param name="timestamp">The block's time by the timetable, never the one that its producer claims.</param>
    /// <returns>Cause and remedy; null where <see cref="Chain"/> has the block's rules.</returns>
    public string? FindObstacle(ulong timestamp) =>
        Unknown is { } fork && fork.Time <= timestamp
            ? $"The L2 has the rules of the fork {fork.Name} since {GovernanceText.Time(fork.Time)}, and this release "
                + "does not know them. Upgrade Preconf Cloud."
            : timestamp >= FixedUntil
                ? "The L2's fork schedule has not been read from L1 for too long. Check the L1 endpoint."
                : null;
}
