using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Archives;
using Cloud.Replica.ForkChoice;

namespace Cloud.Silo.Adapters;

/// <summary>The archive's grain.</summary>
internal sealed class GrainArchive(RollupGrains grains, ILocalSiloDetails silo) : IArchive
{
    public Task<ChunkPosition?> Find(Hash256 blockHash) => grains.Archive().Find(blockHash).Map(ToPosition);

    public Task Report(TipSet tips) => grains.Archive().Report(silo.Name, ViewOf(tips));

    private static ChunkPosition? ToPosition(BlockPlace? place) => place is null ? null : new(place.Slot, place.Index);

    private static TipsView ViewOf(TipSet tips) =>
        new(ViewOf(tips.Proposed), ViewOf(tips.Attested), ViewOf(tips.Checkpointed), ViewOf(tips.Proven),
            ViewOf(tips.Finalized));

    private static TipView ViewOf(BlockId block) => new(block.Number, block.Hash);
}
