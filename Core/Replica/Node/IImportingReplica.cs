using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Ingress;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

/// <summary>Where a replica gets what other processes and L1 have made.</summary>
internal interface IImportingReplica : IReplicaReader
{
    Task<SubmitOutcome> TransactionArrivedAsync(
        ReadOnlyMemory<byte> raw, InclusionTerms terms, TermsOrigin origin = TermsOrigin.Trusted);

    Task<FeedOutcome> FlashblockArrivedAsync(Validated<Flashblock> flashblock);

    Task<FeedOutcome> ChunkArrivedAsync(Validated<ChunkProposal> proposal);

    Task<bool> FlashblockCertifiedAsync(FlashblockCertificate certificate);

    Task<ChainOutcome> CertificateArrivedAsync(ChunkCertificate certificate);

    Task BatchCertifiedAsync(Batch batch, BatchCertificate certificate);

    /// <summary>Takes an update. In a replay it completes when execution has come near enough for the next.</summary>
    Task FollowL1Async(L1Update update, CancellationToken cancellationToken);

    Task<LockCoverage?> FindLockCoverageAsync();
}
