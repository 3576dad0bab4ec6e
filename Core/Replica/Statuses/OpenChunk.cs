using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.ForkChoice;

namespace Cloud.Replica.Statuses;

/// <summary>What users were promised of a chunk that is under construction. Not thread-safe.</summary>
internal sealed class OpenChunk(ulong blockNumber)
{
    // What its flashblocks have shown, from the first one on and without a gap.
    private readonly List<Hash256> _shown = [];
    private Hash256 _parent;
    private uint _next;

    internal ulong BlockNumber => blockNumber;

    /// <summary>Those whose status has named this chunk.</summary>
    internal List<Hash256> Transactions { get; } = [];

    /// <summary>The order of the sealed version that was taken back; empty if there was none.</summary>
    internal ImmutableArray<Hash256> Promised { get; set; } = [];

    /// <summary>Notes a flashblock with the hashes of its transactions. A replay can show one twice.</summary>
    internal void Show(FlashblockPayload flashblock, Hash256[] transactions)
    {
        if (flashblock.Base is { } first)
        {
            _shown.Clear();
            (_parent, _next) = (first.ParentHash, flashblock.Index);
        }

        if (flashblock.Index == _next)
        {
            _shown.AddRange(transactions);
            _next++;
        }
    }

    /// <summary>Those that may have another result in its sealed form: all from the first difference on.</summary>
    internal IEnumerable<Hash256> FindMoved(ChainChunk chunk)
    {
        ReadOnlySpan<Hash256> order = chunk.Transactions.AsSpan();
        int kept = chunk.Header.Block.ParentHash == _parent
            ? CollectionsMarshal.AsSpan(_shown).CommonPrefixLength(order)
            : 0;
        return Promised.Skip(Promised.AsSpan().CommonPrefixLength(order)).Concat(_shown.Skip(kept));
    }
}
