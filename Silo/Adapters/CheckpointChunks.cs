using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>Picks the chunks that a checkpoint names from the proposals at their positions.</summary>
internal static class CheckpointChunks
{
    // Only a faulty proposer signs two headers for a block. One that does so often is left to the peers.
    private const int MaxChoices = 64;

    /// <summary>Pulls the last chunk first, since the header names only its block.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="pull">The proposals at an index.</param>
    /// <returns>Null if one is missing.</returns>
    internal static async Task<ImmutableArray<ChunkProposal>?> PullAsync(
        CheckpointHeader header, Func<uint, Task<ImmutableArray<ChunkProposal>>> pull)
    {
        ImmutableArray<ChunkProposal>[] choices = [[]];
        Hash256 wanted = header.BlockHash;
        for (uint left = header.Chunks; left > 0; left--)
        {
            ChunkProposal[] found = [.. (await pull(left - 1)).Where(one => one.Header.Block.ComputeHash() == wanted)];
            if (found is not [var first, ..])
            {
                return null;
            }

            // The nodes can seal a block with another flag than its proposer has. Only a last chunk has the flag set.
            ChunkProposal[] forms =
            [
                .. found.Concat(found.Select(static one => one.WithLast(!one.Header.IsLast)))
                    .Where(one => left == header.Chunks || !one.Header.IsLast).DistinctBy(static one => one.Header),
            ];
            choices = [.. choices.SelectMany(above => forms.Select(form => above.Insert(0, form))).Take(MaxChoices)];
            wanted = first.Header.Block.ParentHash;
        }

        return choices.Where(chunks => header.CommitsTo([.. chunks.Select(static chunk => chunk.Header.Hash)]))
            .Select(static ImmutableArray<ChunkProposal>? (chunks) => chunks).FirstOrDefault();
    }
}
