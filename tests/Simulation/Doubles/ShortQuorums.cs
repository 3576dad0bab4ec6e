using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Silo.Adapters;

namespace Cloud.Simulation.Doubles;

/// <summary>A planted defect that the invariants must find: every quorum is one vote too small.</summary>
internal static class ShortQuorums
{
    // As many as the cache holds.
    private const ulong Epochs = 64;

    /// <summary>A cache that is filled with such committees, so that the product needs no hook for it.</summary>
    public static CommitteeCache CacheOf(IGrainFactory grains, RollupSettings rollup, ICommitteeSource source)
    {
        CommitteeCache cache = new(grains, rollup);
        for (ulong epoch = 0; epoch < Epochs; epoch++)
        {
            Committee committee = source.GetAsync(epoch).AsTask().GetAwaiter().GetResult()!;
            CommitteesOf(cache)[epoch] = committee.WithQuorum(committee.Quorum - 1);
        }

        return cache;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_committees")]
    private static extern ref ConcurrentDictionary<ulong, Committee> CommitteesOf(CommitteeCache cache);
}
