using Cloud.Protocol.Batches;
using Cloud.Protocol.Rlp;

namespace Cloud.Network.Gossiping;

/// <summary>A producer's request to store a batch or list. It has the body, so nobody can withhold that.</summary>
internal sealed record BatchOffer(BatchProposal Proposal, Batch Batch)
{
    /// <summary>Null if the bytes are none, or the request is for another batch.</summary>
    internal static BatchOffer? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader fields = new(encoded);
        return fields.TryReadItem(out ReadOnlySpan<byte> first) && fields.TryReadItem(out ReadOnlySpan<byte> second)
            && fields.TryEnd()
            && GossipItem.Read<BatchProposal>(first) is { } proposal && GossipItem.Read<Batch>(second) is { } batch
            && (batch.Context, batch.Header) == (proposal.Context, proposal.Header)
                ? new(proposal, batch)
                : null;
    }

    internal byte[] Encode() => [.. Proposal.Encode(), .. Batch.Encode()];
}
