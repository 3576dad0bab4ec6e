using System.Collections.Concurrent;
using Cloud.Execution.Evm;

namespace Cloud.Replica.Views;

/// <summary>The hashes for BLOCKHASH in calls, traces and trials on a view. One serves one request.</summary>
/// <param name="view">The chain.</param>
internal sealed class ViewHashes(ReplicaView view) : IBlockHashes
{
    // BLOCKHASH costs 20 gas, which does not pay for a read of the disk each time.
    private ConcurrentDictionary<ulong, Hash256>? _stored;

    /// <inheritdoc/>
    public Hash256 GetBlockHash(ulong number)
    {
        (ulong floor, ulong latest) = (view.Recent[0].Number, view.Latest.Number);
        if (number > latest)
        {
            // Only a call that pretends a later height can ask for a block that does not exist.
            return number - latest > (ulong)view.PendingBlocks.Length
                ? Hash256.Zero
                : view.PendingBlocks[(int)(number - latest) - 1].Hash;
        }

        // From the child's header, so that the 256 headers of a snapshot also serve calls in its own block.
        return number >= floor ? view.Recent[(int)(number - floor)].Hash : (_stored ??= []).GetOrAdd(
            number,
            static (asked, chain) =>
                chain.FindHeader(asked + 1)?.ParentHash ?? throw new AncestorUnavailableException(asked),
            view);
    }
}
