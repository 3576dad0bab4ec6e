namespace Cloud.Network.Links;

/// <summary>What the router hands its peers' frames to, after the handshake. Called on any thread.</summary>
internal interface IFrameHandler
{
    /// <summary>A link is attached, or another silo of the cluster has one.</summary>
    void OnActive();

    void OnEstablished(PeerSession peer);

    /// <summary>Handles a frame. The peer's next one waits for it.</summary>
    ValueTask HandleAsync(PeerSession peer, PeerFrame frame);
}
