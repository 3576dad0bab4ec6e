using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Attesting;

/// <summary>Fetches the transactions of a chunk that the local replica has not executed.</summary>
internal static class ChunkBodies
{
    /// <summary>The chunk with its transactions from its tally; unchanged if the tally lacks one of them.</summary>
    internal static async Task<ChunkProposal> CompleteAsync(
        this IChunkTallies chunkTallies,
        ChunkProposal proposal,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        ChunkHeader header = proposal.Header;
        ImmutableArray<Hash256> wanted = header.Transactions;
        ImmutableArray<Bytes>.Builder bodies = ImmutableArray.CreateBuilder<Bytes>(wanted.Length);
        while (bodies.Count < wanted.Length)
        {
            ImmutableArray<Hash256> batch =
                wanted.Slice(bodies.Count, Math.Min(chunkTallies.MaxBodies, wanted.Length - bodies.Count));
            ImmutableArray<byte[]> found = await chunkTallies.PullBodies(header.Slot, header.Index, batch)
                .Within(timeout, time, cancellationToken);
            int before = bodies.Count;
            for (int i = 0; i < found.Length && Keccak256.Hash(found[i]) == batch[i]; i++)
            {
                bodies.Add(new Bytes(found[i]));
            }

            // An answer may end early, since its bytes are bounded, but the first of what is asked for is in it.
            if (bodies.Count == before)
            {
                return proposal;
            }
        }

        return new ChunkProposal(proposal.Context, header, proposal.Signature, bodies.MoveToImmutable());
    }
}
