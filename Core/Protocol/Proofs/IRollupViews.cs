using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Proofs;

/// <summary>What a verifier asks L1 about one rollup. Each method throws where L1 gives no valid answer.</summary>
public interface IRollupViews
{
    /// <summary>The result of a call at L1's newest block, which has at least so many words.</summary>
    Task<Bytes> CallAsync(Bytes data, int words);

    /// <summary>The number and the Unix time of L1's newest or final block; null if none is final.</summary>
    Task<(ulong Number, ulong Time)?> FindBlockAsync(bool isFinal);

    /// <summary>The rollup's events in a range of blocks, both ends included.</summary>
    Task<IEnumerable<(ulong Block, ImmutableArray<Hash256> Topics, Bytes Data)>> GetLogsAsync(ulong first, ulong last);
}
