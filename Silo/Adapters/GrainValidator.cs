using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>A validator, reached through its grain.</summary>
internal sealed class GrainValidator(Address address, SigningContext context, IValidatorGrain grain) : IValidator
{
    public Address Address => address;

    public Task<string?> Wake(ulong slot) => grain.Wake(slot).Map(static view => view.CanSign ? view.Silo : null);

    public Task<MemberAnswer<ChunkAttestation>> Attest(
        ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict) =>
        grain.Attest(new ChunkToAttest(proposal, blockHash, verdict)).Map(ToAnswer);

    public Task<VoteAnswer> Vote(ImmutableArray<Hash256> valid) => grain.Vote(valid)
        .Map(static reply => new VoteAnswer(reply.Messages, reply.IsComplete, reply.CommittedSlot));

    public Task<byte[]> Attest(FlashblockPrefix prefix) =>
        grain.Attest(ToRequest(prefix)).Map(static reply => reply.Signature);

    public Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointHeader closed, LockedBlobs? blobs) =>
        grain.Lock(new CheckpointProposal(context, closed, default), blobs?.VersionedHashes ?? []).Map(ToAnswer);

    public Task Bundle(ImmutableArray<byte[]> transactions) => grain.Bundle(transactions);

    public Task<BatchAnswer> RequestBatchSignature(BatchProposal proposal) =>
        grain.RequestBatchSignature(proposal).Map(ToAnswer);

    public Task<Batch?> RequestBatch(Hash256 hash, ulong expiry) =>
        grain.RequestBatch(hash, expiry).Map(static served => served.Batch);

    private static FlashblockToAttest ToRequest(FlashblockPrefix prefix) => new(
        prefix.Slot,
        prefix.Producer,
        prefix.Chunk,
        prefix.Index,
        prefix.ParentHash,
        prefix.BlockHash,
        prefix.Transactions,
        prefix.TransactionsHash);

    private static MemberAnswer<T> ToAnswer<T>(AttestReply<T> reply)
        where T : class => new(reply.Attestation, reply.Reason, reply.MayRetry);

    private static BatchAnswer ToAnswer(BatchSignature reply) => new(reply.Signature, reply.Share, reply.Refusal);
}
