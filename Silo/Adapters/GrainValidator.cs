using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Silo.Adapters;

/// <summary>A validator, reached through its grain.</summary>
internal sealed class GrainValidator(Address address, IValidatorGrain grain) : IValidator
{
    public Address Address => address;

    public Task<string?> Wake(ulong slot) => grain.Wake(slot).Map(static view => view.CanSign ? view.Silo : null);

    public Task<MemberAnswer<ChunkAttestation>> Attest(
        ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict) =>
        grain.Attest(new ChunkToAttest(proposal, blockHash, verdict)).Map(ToAnswer);

    public Task<MemberAnswer<CheckpointAttestation>> Attest(CheckpointProposal proposal) =>
        grain.Attest(new CheckpointToAttest(proposal, IsValid: true)).Map(ToAnswer);

    public Task<byte[]> Attest(FlashblockPrefix prefix) =>
        grain.Attest(ToRequest(prefix)).Map(static reply => reply.Signature);

    public Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointProposal proposal, LockedBlobs? blobs) =>
        (blobs is null ? grain.Lock(proposal) : grain.Lock(proposal, blobs.VersionedHashes)).Map(ToAnswer);

    public async Task<MemberAnswer<CheckpointAttestation>> RepeatLock(
        CheckpointProposal proposal, LockedBlobs? blobs) =>
        await grain.HasVoted(proposal.Header.Slot)
            ? await Lock(proposal, blobs)
            : new(null, "The certificate has come too late for a first lock vote.", MayRetry: true);

    public Task<EntryAnswer> Enter(ulong slot) => grain.Enter(slot).Map(ToAnswer);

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

    private static EntryAnswer ToAnswer(EntryReply reply) =>
        new(reply.UnlockedFrom, reply.Signature, reply.Reason, reply.IsUnsigned) { VotedBefore = reply.VotedBefore };

    private static BatchAnswer ToAnswer(BatchSignature reply) => new(reply.Signature, reply.Share, reply.Refusal);
}
