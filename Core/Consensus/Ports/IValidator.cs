using System.Collections.Immutable;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Ports;

/// <summary>A validator, in this silo or another one.</summary>
internal interface IValidator
{
    /// <summary>Its address.</summary>
    Address Address { get; }

    /// <summary>Activates it, and starts its slot if it is the proposer.</summary>
    /// <returns>The name of its silo; null if that silo lacks its key.</returns>
    Task<string?> Wake(ulong slot);

    /// <summary>Attests a chunk, given the verdict of its re-execution.</summary>
    Task<MemberAnswer<ChunkAttestation>> Attest(ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict);

    /// <summary>Attests a checkpoint that the replica has found valid.</summary>
    Task<MemberAnswer<CheckpointAttestation>> Attest(CheckpointProposal proposal);

    /// <summary>Attests a chunk under construction. Returns the signature, which is empty if it refuses.</summary>
    Task<byte[]> Attest(FlashblockPrefix prefix);

    /// <summary>Votes to lock a certified checkpoint, in these blobs if locks name them.</summary>
    Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointProposal proposal, LockedBlobs? blobs);

    /// <summary>The same, but only if it has voted in that slot before.</summary>
    Task<MemberAnswer<CheckpointAttestation>> RepeatLock(CheckpointProposal proposal, LockedBlobs? blobs);

    /// <summary>Asks for its view-change message.</summary>
    Task<EntryAnswer> Enter(ulong slot);

    /// <summary>Sends it transactions of the accounts that it bundles.</summary>
    Task Bundle(ImmutableArray<byte[]> transactions);

    /// <summary>Has it store a batch and sign for that.</summary>
    Task<BatchAnswer> RequestBatchSignature(BatchProposal proposal);

    /// <summary>Fetches a batch from its silo; null if that does not have it.</summary>
    Task<Batch?> RequestBatch(Hash256 hash, ulong expiry);
}
