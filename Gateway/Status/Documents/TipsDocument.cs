using System.Text.Json.Serialization;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Tips.</summary>
internal sealed record TipsDocument(BlockId Proposed, BlockId Attested, BlockId Locked, BlockId Checkpointed, BlockId Proven, BlockId Finalized, PendingDocument? Pending, L1BlockRef? L1Head)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BlockId? Committed { get; init; }
}

/// <summary>Schema Pending.</summary>
internal sealed record PendingDocument(ulong Slot, uint Chunk, uint Flashblock, ulong Block, Hash256 Hash, int Transactions);

/// <summary>Schema TipEvent.</summary>
internal sealed record TipEventDocument(Tip Tip, BlockId From, BlockId To, DateTimeOffset At);
