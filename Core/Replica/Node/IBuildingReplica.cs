using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Production;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Node;

/// <summary>What a proposer needs of a replica: a parent, a builder, and a place for what it has signed.</summary>
internal interface IBuildingReplica : IReplicaReader
{
    BlockRules Rules { get; }

    int WaitingDeposits { get; }

    bool AwaitsLowerBaseFee { get; }

    /// <summary>False while a drain holds the slot back.</summary>
    bool TryBeginSlot(ulong slot);

    Task<bool> HasTermAsync(ulong slot, Address producer);

    Task BeginTermAsync(ulong slot, Address producer);

    Task<ParentChoice> ChooseParentAsync(ulong slot);

    Task<SlotResumption?> FindResumptionAsync(ulong slot, Address producer);

    Task<BuildOutcome> BuildAsync(
        BuildRequest request, IFlashblockPublisher publisher, CancellationToken cancellationToken);

    Task<AdoptOutcome> AdoptAsync(ChunkProposal proposal);

    Task<BatchRefusal?> StoreBatchAsync(Batch batch);

    BatchRefusal? CheckFunds(Batch batch);

    /// <summary>Takes back all chunks that no certified proposal has, if this block is still the first.</summary>
    Task GiveUpAsync(Hash256 block);

    Task<OrderVerdict> CheckOrderAsync(ulong slot, Hash256 block);
}
