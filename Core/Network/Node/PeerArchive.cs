using Cloud.Consensus.Ports;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Replica.ForkChoice;

namespace Cloud.Network.Node;

/// <summary>The installation's index of blocks, and after it the peers'.</summary>
internal sealed class PeerArchive(IArchive inner, PeerRouter router, PeerPulls pulls) : IArchive
{
    public Task<ChunkPosition?> Find(Hash256 blockHash) =>
        router.HasPeers ? FindAsync(blockHash) : inner.Find(blockHash);

    public Task Report(TipSet tips) => inner.Report(tips);

    private async Task<ChunkPosition?> FindAsync(Hash256 blockHash) =>
        await inner.Find(blockHash) ?? await pulls.FindBlockAsync(blockHash);
}
