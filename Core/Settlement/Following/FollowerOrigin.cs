using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Following;

/// <summary>The proven checkpoint at which a state from a snapshot begins. A follower reads no blob below it.</summary>
/// <param name="Checkpoint">The checkpoint, without its state.</param>
/// <param name="Hashes">Hashes of its last block and of up to 255 before, oldest first.</param>
public sealed record FollowerOrigin(FollowedCheckpoint Checkpoint, ImmutableArray<Hash256> Hashes)
{
    /// <summary>The record to store in the state that begins with it.</summary>
    /// <returns>What <see cref="StateImport.SetOrigin"/> takes.</returns>
    public byte[] Encode() => RecordFields.Encode(writer =>
    {
        writer.WritePosted(Checkpoint.Posted);
        writer.WriteData(Checkpoint.Header!.Encode());
        writer.WriteData(Checkpoint.LastBlock.Encode());
        writer.WriteList(Hashes, RecordFields.WriteHash);
    });

    /// <summary>The first L1 block whose events are needed to continue a state.</summary>
    /// <param name="world">The state.</param>
    /// <returns>The block of its origin's checkpoint; 0 for a state that began with block 0.</returns>
    public static ulong FirstL1BlockOf(WorldState world)
    {
        ArgumentNullException.ThrowIfNull(world);
        return Of(world)?.Checkpoint.Posted.Block.Number ?? 0;
    }

    /// <summary>Reads a state's origin; null for a state that began with block 0.</summary>
    internal static FollowerOrigin? Of(WorldState world) => world.ReadOrigin() is not { } stored ? null
        : RecordFields.Decode(stored, static reader =>
        {
            PostedCheckpoint posted = reader.ReadPosted();
            CheckpointHeader header = ((Decoded<CheckpointHeader>.Ok)CheckpointHeader.Decode(reader.ReadData())).Value;
            _ = BlockHeader.TryDecode(reader.ReadData(), out BlockHeader? block);
            return new FollowerOrigin(
                new FollowedCheckpoint(posted, header, block!, header.BlockHash, null),
                reader.ReadList(RecordFields.ReadHash));
        });
}
