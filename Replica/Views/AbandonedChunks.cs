using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;

namespace Cloud.Replica.Views;

/// <summary>Chunks that left the chain, with their transactions, by block hash. Immutable.</summary>
/// <remarks>
/// The replica abandons a slot that misses its time on L1, and the committee may lock that slot afterwards. Its members
/// then sign nothing that skips the slot, so the chain stops unless somebody still has the chunks. Replaying the
/// journal abandons the same chunks again, so they are here after a restart too. Its compaction waits for them, up to
/// a bound.
/// </remarks>
internal sealed class AbandonedChunks
{
    private readonly ImmutableDictionary<Hash256, ChunkProposal> _chunks;

    private AbandonedChunks(ImmutableDictionary<Hash256, ChunkProposal> chunks) => _chunks = chunks;

    internal static AbandonedChunks None { get; } = new(ImmutableDictionary<Hash256, ChunkProposal>.Empty);

    internal ChunkProposal? Find(in Hash256 blockHash) => _chunks.GetValueOrDefault(blockHash);

    /// <summary>Whether it has a chunk of a slot after the given one; null stands for before the first slot.</summary>
    internal bool HasAfter(ulong? slot) => _chunks.Values.Any(chunk => !(chunk.Header.Slot <= slot));

    internal AbandonedChunks With(ExecutedBlock block)
    {
        ChunkProposal chunk = block.Proposal!;
        ChunkProposal whole = new(
            chunk.Context, chunk.Header, chunk.Signature, [.. block.Transactions.Select(static body => body.Raw)]);
        return new(_chunks.SetItem(block.Hash, whole));
    }

    internal AbandonedChunks WithoutSlotsBefore(ulong slot) => _chunks.IsEmpty
        ? this
        : new(_chunks.RemoveRange(_chunks.Where(kept => kept.Value.Header.Slot < slot).Select(kept => kept.Key)));
}
