using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Sending;

/// <summary>What a lane is to get onto L1: a checkpoint, or another request. Its owner keeps calldata and blobs.</summary>
/// <param name="Checkpoint">Its payload hash; of blobs that are posted ahead of their checkpoint <see cref="PublicationPart.Id"/>; else the request's id.</param>
/// <param name="Slot">Its slot.</param>
/// <param name="Deadline">Time of L1, Unix seconds, from which the contract refuses it.</param>
/// <param name="GasLimit">Gas of the transaction.</param>
/// <param name="Blobs">Number of blobs.</param>
public sealed record PublicationJob(Hash256 Checkpoint, ulong Slot, ulong Deadline, ulong GasLimit, int Blobs)
{
    /// <summary>Wei sent along; none with a checkpoint. Not stored: it matters only until there is a nonce.</summary>
    public UInt256 Value { get; init; }
}
