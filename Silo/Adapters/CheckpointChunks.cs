using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Voting;

/// <summary>Picks the chunks that a checkpoint names from the proposals at their positions.</summary>
internal static class CheckpointChunks
{
    /// <summary>Pulls the last chunk first, since the header names only its block.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="pull">The proposals at an index, the certified one first.</param>
    /// <returns>Null if one is missing.</returns>
    internal static async Task<ImmutableArray<ChunkProposal>?> PullAsync(
        CheckpointHeader header, Func<uint, Task<ImmutableArray<ChunkProposal>>> pull)
    {
        Stack<ChunkProposal[]> positions = new();
        Hash256 wanted = header.BlockHash;
        for (uint left = header.Chunks; left > 0; left--)
        {
            ChunkProposal[] found = [.. (await pull(left - 1)).Where(one => one.Header.Block.ComputeHash() == wanted)];
            if (found is not [var first, ..])
            {
                return null;
            }

            positions.Push(found);
            wanted = first.Header.Block.ParentHash;
        }

        // The chunk that the committee has sealed can have the same block as one that the proposer has signed.
        foreach (ChunkProposal last in positions.Last())
        {
            ImmutableArray<ChunkProposal> chunks =
                [.. positions.SkipLast(1).Select(static all => all[0].WithLast(false)), last];
            if (header.CommitsTo([.. chunks.Select(static chunk => chunk.Header.Hash)]))
            {
                return chunks;
            }
        }

        return null;
    }
}
