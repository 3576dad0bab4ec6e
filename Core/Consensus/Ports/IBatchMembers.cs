using Cloud.Protocol.Batches;

namespace Cloud.Consensus.Ports;

/// <summary>The members that store batches and lists, in any installation. The caller checks each answer.</summary>
internal interface IBatchMembers
{
    /// <summary>Has a member store a batch and sign for that.</summary>
    Task<BatchAnswer> RequestSignature(Address member, BatchProposal proposal, Batch batch);

    /// <summary>Fetches a batch that a member should have; null if it is not served.</summary>
    Task<Batch?> RequestBatch(Address member, Hash256 hash, ulong expiry);

    /// <summary>Asks for a slot's newest lists, accepted or not. One task for each source; null is no answer.</summary>
    Task<Batch[]?>[] RequestNewestLists(IEnumerable<Address> members, ulong slot);
}
