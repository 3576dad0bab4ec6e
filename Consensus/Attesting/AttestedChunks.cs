using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Views;

namespace Cloud.Consensus.Attesting;

/// <summary>The chunks of the checkpoints that this silo's validators attest, until L1 has their slot or nobody can lock it. Safe for several threads.</summary>
/// <remarks>An attestation says that its signer has the data. The replica gives up a slot that is late, a lock may come after that, and the chunks' grains may have lost them.</remarks>
internal sealed class AttestedChunks(RollupSettings rollup, LocalReplica replica, TimeProvider time)
{
    private readonly ConcurrentDictionary<Hash256, ImmutableArray<ChunkProposal>> _byCheckpoint = new();

    /// <summary>Keeps the chunks of a checkpoint that the replica has found valid, with their transactions.</summary>
    internal void Keep(CheckpointHeader checkpoint)
    {
        ReplicaView view = replica.Node.View;
        foreach ((Hash256 old, ImmutableArray<ChunkProposal> kept) in _byCheckpoint)
        {
            ulong slot = kept[0].Header.Slot;
            if (slot <= view.CheckpointedSlot || time.GetUtcNow() > rollup.Timetable.Consensus.LockWindow(slot).End)
            {
                _byCheckpoint.TryRemove(old, out _);
            }
        }

        ImmutableArray<ChunkProposal> chunks = [.. view.Recent.Where(block => block.Slot == checkpoint.Slot).Take((int)checkpoint.Chunks).Select(block => view.Complete(block.Proposal!))];
        if (!chunks.IsEmpty && checkpoint.CommitsTo([.. chunks.Select(chunk => chunk.Header.Hash)]))
        {
            _byCheckpoint[checkpoint.Hash] = chunks;
        }
    }

    /// <summary>The chunks of a checkpoint; null where they are not kept.</summary>
    internal ImmutableArray<ChunkProposal>? Find(in Hash256 checkpoint) => _byCheckpoint.TryGetValue(checkpoint, out ImmutableArray<ChunkProposal> chunks) ? chunks : null;
}
