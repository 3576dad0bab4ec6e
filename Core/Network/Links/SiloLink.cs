using Cloud.Consensus.Ports;

namespace Cloud.Network.Links;

/// <summary>The other silos of this cluster as one link. They share the links that any of them has.</summary>
/// <remarks>Each frame goes to all of them, and may be lost.</remarks>
internal sealed class SiloLink(IFeedSender silos) : IPeerLink
{
    public string Name => "the other silos";

    public bool IsDialed => true;

    public bool TrySend(ReadOnlyMemory<byte> frame)
    {
        silos.Publish(FeedTopic.Peers, frame.ToArray());
        return true;
    }

    public void Close(PeerRefusal refusal) => throw new InvalidOperationException("The silos' link never closes.");
}
