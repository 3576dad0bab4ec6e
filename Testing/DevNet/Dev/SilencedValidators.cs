using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Testing.Dev;

/// <summary>Validators that sign for no status above a ceiling. The proposer still builds.</summary>
internal sealed class SilencedValidators(IValidators real, Func<DevStatus> ceiling) : IValidators
{
    public IValidator Find(Address validator) => new Member(real.Find(validator), ceiling);

    private sealed class Member(IValidator real, Func<DevStatus> ceiling) : IValidator
    {
        private const string Reason = "a test has silenced it";

        public Address Address => real.Address;

        public Task<string?> Wake(ulong slot) => real.Wake(slot);

        public Task<byte[]> Attest(FlashblockPrefix prefix) =>
            ceiling() < DevStatus.Attested ? Task.FromResult<byte[]>([]) : real.Attest(prefix);

        public Task<MemberAnswer<ChunkAttestation>> Attest(
            ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict) => ceiling() < DevStatus.Attested
            ? Task.FromResult(new MemberAnswer<ChunkAttestation>(null, Reason, MayRetry: true))
            : real.Attest(proposal, blockHash, verdict);

        public Task<VoteAnswer> Vote(ImmutableArray<Hash256> valid) =>
            ceiling() < DevStatus.Committed ? Task.FromResult(new VoteAnswer([], false, null)) : real.Vote(valid);

        public Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointHeader closed, LockedBlobs? blobs) =>
            ceiling() < DevStatus.Locked
                ? Task.FromResult(new MemberAnswer<CheckpointAttestation>(null, Reason, MayRetry: true))
                : real.Lock(closed, blobs);

        public Task Bundle(ImmutableArray<byte[]> transactions) => real.Bundle(transactions);

        public Task<BatchAnswer> RequestBatchSignature(BatchProposal proposal) => real.RequestBatchSignature(proposal);

        public Task<Batch?> RequestBatch(Hash256 hash, ulong expiry) => real.RequestBatch(hash, expiry);
    }
}
