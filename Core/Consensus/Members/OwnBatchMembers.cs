using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Batches;

namespace Cloud.Consensus.Members;

/// <summary>The members of this installation. A request has no body: each silo fetches that once.</summary>
internal sealed class OwnBatchMembers(IValidators validators) : IBatchMembers
{
    public Task<BatchAnswer> RequestSignature(Address member, BatchProposal proposal, Batch batch) =>
        validators.Find(member).RequestBatchSignature(proposal);

    public Task<Batch?> RequestBatch(Address member, Hash256 hash, ulong expiry) =>
        validators.Find(member).RequestBatch(hash, expiry);

    public Task<Batch[]?>[] RequestNewestLists(IEnumerable<Address> members, ulong slot) =>
    [
        .. members.Select(member => RequestBatch(member, BatchList.NewestOf(slot), 0)
            .Map<Batch?, Batch[]?>(static list => list is null ? [] : [list])),
    ];
}
