using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Batches;

namespace Cloud.Network.Node;

/// <summary>Reaches the members of other installations through any peers: they may have no link. Thread-safe.</summary>
internal sealed class PeerBatchMembers(
    IBatchMembers inner,
    PeerRouter router,
    Gossip gossip,
    GossipPool pool,
    PeerPulls pulls,
    IValidatorKeys keys,
    RollupSettings rollup,
    PipelineOptions options,
    DutyScope scope) : IBatchMembers
{
    private static readonly BatchAnswer NoAnswer = new([], [], new(BatchFault.NotReady, "no receipt has come"));

    private readonly Lock _gate = new();
    private readonly List<(Hash256 Hash, long At, Task<Batch?> Found)> _pulls = [];

    public Task<BatchAnswer> RequestSignature(Address member, BatchProposal proposal, Batch batch) =>
        IsOwn(member) ? inner.RequestSignature(member, proposal, batch) : OfferAsync(member, new(proposal, batch));

    public Task<Batch?> RequestBatch(Address member, Hash256 hash, ulong expiry) =>
        IsOwn(member) ? inner.RequestBatch(member, hash, expiry) : Pull(hash);

    /// <remarks>A peer stores a list before it relays it, so one pull serves for all remote members.</remarks>
    public Task<Batch[]?>[] RequestNewestLists(IEnumerable<Address> members, ulong slot)
    {
        ILookup<bool, Address> byOwn = members.ToLookup(IsOwn);
        Task<Batch[]?>[] own = inner.RequestNewestLists(byOwn[true], slot);
        return byOwn.Contains(false) ? [.. own, pulls.PullNewestListsAsync(rollup.Context, slot)] : own;
    }

    private bool IsOwn(Address member) => !router.IsActive || keys.IsInCluster(member);

    /// <summary>The pool sends an offer once, however many members are asked and however often.</summary>
    private async Task<BatchAnswer> OfferAsync(Address member, BatchOffer offer)
    {
        gossip.Publish(offer);
        GossipKey position = GossipKey.Of(GossipTopic.BatchReceipt, offer.Batch.Header) with { Signer = member };
        await pool.Receipts.WaitAsync(() => pool.Has(position), options.CallTimeout * 0.8, scope.Stopped);
        return pool.At<BatchReceipt>(position) is [var receipt] ? new(receipt.Signed, receipt.Share) : NoAnswer;
    }

    /// <summary>One pull stands for all signers that are asked within the time of a call.</summary>
    private Task<Batch?> Pull(Hash256 hash)
    {
        lock (_gate)
        {
            _pulls.RemoveAll(pull => scope.Time.GetElapsedTime(pull.At) > options.CallTimeout);
            if (_pulls.Find(pull => pull.Hash == hash).Found is not { } found)
            {
                found = pulls.PullBatchAsync(rollup.Context, hash);
                _pulls.Add((hash, scope.Time.GetTimestamp(), found));
            }

            return found;
        }
    }
}
