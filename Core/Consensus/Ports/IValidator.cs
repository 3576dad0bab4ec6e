using System.Collections.Immutable;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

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

    /// <summary>Applies the voting rules to what its node knows, given the hashes of what is valid for it.</summary>
    Task<VoteAnswer> Vote(ImmutableArray<Hash256> valid);

    /// <summary>Attests a chunk under construction. Returns the signature, which is empty if it refuses.</summary>
    Task<byte[]> Attest(FlashblockPrefix prefix);

    /// <summary>Votes to lock a closed checkpoint, in these blobs if locks name them.</summary>
    Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointHeader closed, LockedBlobs? blobs);

    /// <summary>Sends it transactions of the accounts that it bundles.</summary>
    Task Bundle(ImmutableArray<byte[]> transactions);

    /// <summary>Has it store a batch and sign for that.</summary>
    Task<BatchAnswer> RequestBatchSignature(BatchProposal proposal);

    /// <summary>Fetches a batch from its silo; null if that does not have it.</summary>
    Task<Batch?> RequestBatch(Hash256 hash, ulong expiry);
}
