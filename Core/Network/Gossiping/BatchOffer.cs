using Cloud.Protocol.Batches;

namespace Cloud.Network.Gossiping;

/// <summary>A producer's request to store a batch or list. It has the body, so nobody can withhold that.</summary>
internal sealed record BatchOffer(BatchProposal Proposal, Batch Batch)
{
    internal byte[] Encode() => [.. Proposal.Encode(), .. Batch.Encode()];
}
