using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Gossiping;

/// <summary>A producer's request to store a batch or list. It has the body, so nobody can withhold that.</summary>
internal sealed record BatchOffer(BatchProposal Proposal, Batch Batch) : IMessage
{
    public byte[] Encode() => [.. Proposal.Encode(), .. Batch.Encode()];
}
