using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;

namespace Cloud.Replica.Views;

/// <summary>Chunks that left the chain, with their transactions, by block hash. Immutable.</summary>
/// <remarks>
/// The replica abandons a slot that misses its time on L1, and the committee may lock that slot afterwards. Its members
/// then sign nothing that skips the slot, so the chain stops unless somebody still has the chunks. Replaying the
/// journal abandons the same chunks again, so they are here after a restart too. A compaction writes them anew.
/// </remarks>
internal sealed class AbandonedChunks
{
    private readonly ImmutableDictionary<Hash256, ChunkProposal> _chunks;

    private AbandonedChunks(ImmutableDictionary<Hash256, ChunkProposal> chunks) => _chunks = chunks;

    internal static AbandonedChunks None { get; } = new(ImmutableDictionary<Hash256, ChunkProposal>.Empty);

    internal ChunkProposal? Find(in Hash256 blockHash) => _chunks.GetValueOrDefault(blockHash);

    /// <summary>The chunks of the slots after one, by block number; null stands for before the first slot.</summary>
    internal IEnumerable<ChunkProposal> After(ulong? slot) => _chunks.Values
        .Where(chunk => !(chunk.Header.Slot <= slot))
        .OrderBy(static chunk => (chunk.Header.Block.Number, chunk.Header.Slot));

    /// <summary>Adds a chunk that has its transactions.</summary>
    internal AbandonedChunks With(ChunkProposal chunk) =>
        new(_chunks.SetItem(chunk.Header.Block.ComputeHash(), chunk));

    internal AbandonedChunks With(ExecutedBlock block)
    {
        ChunkProposal chunk = block.Proposal!;
        return With(new ChunkProposal(
            chunk.Context, chunk.Header, chunk.Signature, [.. block.Transactions.Select(static body => body.Raw)]));
    }

    internal AbandonedChunks WithoutSlotsBefore(ulong slot) => _chunks.IsEmpty
        ? this
        : new(_chunks.RemoveRange(_chunks.Where(kept => kept.Value.Header.Slot < slot).Select(kept => kept.Key)));
}
