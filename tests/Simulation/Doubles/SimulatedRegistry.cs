using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Committees;

namespace Cloud.Simulation.Doubles;

/// <summary>A validator set that changes, with committees as ValidatorModule.sol draws them.</summary>
internal sealed class SimulatedRegistry(CommitteeRules rules, ImmutableArray<Address> genesis, Hash256 randao)
    : ICommitteeSource
{
    private readonly List<(ulong FromEpoch, ImmutableArray<Address> Set)> _sets = [(0, genesis)];

    /// <summary>The set after all changes.</summary>
    internal ImmutableArray<Address> Set => _sets[^1].Set;

    /// <summary>Whether committees are still drawn after one more exit, with the default floor.</summary>
    internal bool HasSpare => Set.Length > (rules.CommitteeSize + 1) / 2;

    public ValueTask<Committee?> GetAsync(ulong epoch, CancellationToken cancellationToken = default) =>
        new(CommitteeOf(epoch));

    /// <summary>Changes the set during a slot, for the committees that are drawn afterwards.</summary>
    internal void Change(ulong slot, ImmutableArray<Address> set) =>
        _sets.Add((rules.EpochOf(slot) + (ulong)rules.ValidatorSetLag, set));

    internal Committee CommitteeOf(ulong epoch)
    {
        ImmutableArray<Address> set = _sets.FindLast(known => known.FromEpoch <= epoch).Set;
        int size = Math.Min(set.Length, rules.CommitteeSize);
        CommitteeResult drawn = Committee.Draw(epoch, set.AsSpan(), size, CommitteeRules.Seed(epoch, randao));
        return ((CommitteeResult.Formed)drawn).Committee;
    }
}
