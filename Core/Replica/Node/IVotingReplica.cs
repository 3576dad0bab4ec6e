using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Blocks;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Node;

/// <summary>What a voter needs of a replica: it hands in a proposal, asks about it, and reports the lock.</summary>
internal interface IVotingReplica : IReplicaReader
{
    /// <inheritdoc cref="ReplicaNode.Synced"/>
    Task Synced { get; }

    Task<FeedOutcome> ChunkAnnouncedAsync(ulong slot, uint index, Hash256 blockHash);

    Task<BatchRefusal?> StoreBatchAsync(Batch batch);

    Task<bool> WaitForReexecutionAsync(FlashblockPayload flashblock);

    Task<ChunkCheck> WaitForVerdictAsync(Hash256 chunkHash, CancellationToken cancellationToken);

    Task<ChunkCheck> ExecuteIsolatedAsync(
        ChunkProposal proposal, DateTimeOffset deadline, CancellationToken cancellationToken);

    Task<OrderVerdict> CheckOrderAsync(ulong slot, Hash256 block);

    /// <summary>Whether a chunk under construction and its slot's blocks below it follow the accepted order.</summary>
    Task<OrderVerdict> CheckOrderAsync(PendingBlock open);

    Task<(bool IsOpen, bool Agrees)> CompareAsync(Hash256 own, Hash256 other);

    /// <summary>Takes a certificate that was checked. If accepted, it is durable when this completes.</summary>
    Task<ChainOutcome> AgreedAsync(ViewCertificate certificate);

    /// <summary>Raises evidence as an event, which brings it to the slasher and to the gateway's list.</summary>
    Task ReportAsync(Evidence evidence);

    /// <param name="maySeal">Whether L1 takes a chunk that ends at a flashblock, without its proposer.</param>
    Task<ChainStanding> FindStandingAsync(bool maySeal);

    /// <summary>Ends the chunk under construction of a skipped view at its newest flashblock.</summary>
    Task SealAsync(ViewId view);

    /// <summary>Takes back the unattested chunks from the first one on that breaks the order of batches.</summary>
    /// <param name="skipped">The last slot that a quorum has skipped. A chain that goes beyond it stays.</param>
    Task GiveUpOutOfOrderAsync(ulong skipped);

    /// <summary>Keeps the checked flashblock that vouches for an unsigned chunk, for peers that ask.</summary>
    Task KeepSealAsync(Flashblock flashblock);

    /// <summary>Executes chunks that a proposal adopts, whatever their age.</summary>
    Task ImportAsync(ImmutableArray<ChunkProposal> chunks);

    /// <summary>The hashes of those proposals and closed checkpoints whose content a member may sign for now.</summary>
    Task<ImmutableArray<Hash256>> FindValidAsync(
        ImmutableArray<Proposal> proposals, ImmutableArray<CheckpointHeader> closed, ulong overdueBefore);

    /// <summary>Why a member may not vote for a proposal's content now, for the log; null if it may.</summary>
    Task<string?> FindFaultAsync(Proposal proposal, ulong overdueBefore);

    Task<ChainOutcome> LockArrivedAsync(LockCertificate certificate, DateTimeOffset? attestedAt);
}
