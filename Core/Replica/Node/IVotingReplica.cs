using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Chain;
using Cloud.Replica.Feed;

namespace Cloud.Replica.Node;

/// <summary>What a voter needs of a replica: it hands in a proposal, asks about it, and reports the lock.</summary>
internal interface IVotingReplica : IReplicaReader
{
    Task<FeedOutcome> ChunkAnnouncedAsync(ulong slot, uint index, Hash256 blockHash);

    Task<ChainOutcome> CheckpointArrivedAsync(Validated<CheckpointProposal> proposal);

    Task<BatchRefusal?> StoreBatchAsync(Batch batch);

    Task<bool> WaitForReexecutionAsync(FlashblockPayload flashblock);

    Task<ChunkCheck> WaitForVerdictAsync(Hash256 chunkHash, CancellationToken cancellationToken);

    Task<ChunkCheck> ExecuteIsolatedAsync(
        ChunkProposal proposal, DateTimeOffset deadline, CancellationToken cancellationToken);

    Task<CheckpointCheck> WaitForCheckpointAsync(CheckpointHeader header, CancellationToken cancellationToken);

    Task<OrderVerdict> CheckOrderAsync(ulong slot, Hash256 block);

    Task<RunAheadStop?> CheckRunAheadAsync(CheckpointHeader header);

    Task<(bool IsOpen, bool Agrees)> CompareAsync(Hash256 own, Hash256 other);

    Task<LockGround> FindGroundAsync(ulong slot, Hash256 block, Hash256? chunk);

    Task<SkippedSlots?> FindSkippedSlotsAsync(ulong slot, Hash256 parent);

    Task<CheckpointProposal?> FindProposalAsync(ulong slot, Hash256 checkpoint);

    Task<bool> IsHeldAsync(Hash256 checkpoint);

    Task<bool> IsHeldOrSettlingAsync(Hash256 checkpoint);

    Task<bool> IsVoidAsync(Hash256 checkpoint);

    Task<ChainOutcome> LockArrivedAsync(LockCertificate certificate, DateTimeOffset? attestedAt);
}
