using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Bridge.Withdrawals;

/// <summary>What it takes of the L2 to find withdrawals and prove them: a gateway, or a node's own replica.</summary>
public interface IL2Reader
{
    /// <summary>Who answers, for messages.</summary>
    string Endpoint { get; }

    /// <summary>An account's balance after the newest block, in wei.</summary>
    Task<UInt256> GetBalanceAsync(Address account, CancellationToken cancellationToken);

    /// <summary>A storage slot after the newest block.</summary>
    Task<UInt256> GetStorageAsync(Address account, UInt256 slot, CancellationToken cancellationToken);

    /// <summary>A block's state root and hash, also where the block is pruned; null where there is none.</summary>
    Task<(Hash256 StateRoot, Hash256 Hash)?> GetHeaderAsync(ulong block, CancellationToken cancellationToken);

    /// <summary>
    /// Proofs of a slot of the message passer, each with its storage root: after a block, after the proven tip, and
    /// after the newest block. A state that is not kept gives none.
    /// </summary>
    IAsyncEnumerable<(Hash256 Root, ImmutableArray<Bytes> Nodes)> ProveAsync(
        Hash256 slot, ulong block, CancellationToken cancellationToken);

    /// <summary>The withdrawals in a range of blocks, in order; null where their logs are pruned.</summary>
    Task<IReadOnlyList<Withdrawal>?> GetWithdrawalsAsync(
        ulong first, ulong last, CancellationToken cancellationToken);
}
