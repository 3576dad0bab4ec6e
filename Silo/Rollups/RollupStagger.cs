using Cloud.Consensus.Settings;
using Cloud.Deployment.Genesis;
using Cloud.Protocol.Time;

namespace Cloud.Silo.Rollups;

/// <summary>Moves a rollup's work at the end of a slot away from that of the others in its process. Their slots end at the same blocks of L1, and a busy one would wait for all of them.</summary>
/// <param name="Share">From 0, which moves nothing, to below 1.</param>
internal readonly record struct RollupStagger(double Share)
{
    /// <summary>By its address, for a rollup that may rest, as those do that share a process. In the other profiles the way to L1 has no time to spare.</summary>
    internal static RollupStagger Of(GenesisConfig genesis, RollupNodeOptions options)
    {
        Address rollup = genesis.Rollup;
        return options is { LongestRest.Ticks: > 0, SharesStorage: false } && genesis.Timing.Profile == TimingProfile.Continuous ? new(Address.AsSpan(in rollup)[^1] / 256.0) : default;
    }

    /// <summary>A checkpoint waits for less than half an L1 slot, a chunk for less than a tenth of a second.</summary>
    internal PipelineOptions Apply(PipelineOptions options, ConsensusTiming timing) => options with { Stagger = timing.L1Slot / 2 * Share, ChunkStagger = TimeSpan.FromMilliseconds(100) * Share };

    /// <summary>A quiet slot is closed when no chunk fits into it any more: the shortest chunk is down to a quarter of the usual one.</summary>
    internal LocalBudgets Apply(LocalBudgets budgets) => budgets with { MinChunk = budgets.MinChunk - TimeSpan.FromMilliseconds((long)(budgets.MinChunk.TotalMilliseconds * Share * 3 / 4)) };
}
