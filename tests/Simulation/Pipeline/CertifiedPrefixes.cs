using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Pipeline;

/// <summary>What a faulty proposer can publish without any proposal of a checkpoint.</summary>
public static class CertifiedPrefixes
{
    /// <summary>Puts a prefix together from a silo's chunks and the tally's certificate.</summary>
    /// <param name="pipeline">The cluster.</param>
    /// <param name="silo">The silo.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="length">The most chunks.</param>
    /// <returns>Null if that prefix has no certificate.</returns>
    public static async Task<CheckpointPublication?> FindAsync(
        SimulatedPipeline pipeline, int silo, ulong slot, int length)
    {
        ArgumentNullException.ThrowIfNull(pipeline);
        ReplicaNode replica = pipeline.Replica(silo);
        ExecutedBlock[] blocks = [.. pipeline.Chunks(silo, slot).Take(length)];
        if (blocks.Length == 0 || !pipeline.Context.Silos[silo].IsAlive)
        {
            return null;
        }

        // A silo that dies never answers, and a timeout on its task would leave the simulation's thread.
        Task<Hash256?> asked = replica.FindCheckpointAsync(blocks[0].Header.ParentHash);
        if (!await pipeline.ComesToHold(() => asked.IsCompletedSuccessfully, TimeSpan.FromSeconds(1))
            || await asked is not { } parent
            || await pipeline.Ask(pipeline.Grains.Chunk(slot, (uint)blocks.Length - 1).Pull())
                is not { Prefix: { } certificate })
        {
            return null;
        }

        CandidateChunk[] candidates =
            [.. blocks.Select(static block => new CandidateChunk(block.Proposal!.Header, block.Hash, default))];
        CheckpointHeader header = CheckpointAssembly.HeaderOf(pipeline.Timetable, parent, candidates, default);
        ImmutableArray<ChunkProposal> chunks = [.. blocks.Select(block => replica.View.Complete(block.Proposal!))];
        return header.Hash == certificate.CheckpointHash && chunks.All(static chunk => chunk.Bodies is not null)
            ? new CheckpointPublication(header, certificate, chunks, default, DateTimeOffset.MaxValue)
            : null;
    }
}
