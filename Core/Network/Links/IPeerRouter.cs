using System.Collections.Immutable;

namespace Cloud.Network.Links;

/// <summary>Speaks the protocol between installations over any number of links. Thread-safe.</summary>
internal interface IPeerRouter
{
    /// <summary>The longest frame that a peer may send. A link's queue must have room for several of them.</summary>
    int MaxFrameBytes { get; }

    /// <summary>The peers that have completed the handshake.</summary>
    ImmutableArray<PeerState> Peers { get; }

    /// <summary>Starts the handshake on a new link. A link that is refused at once is closed, too.</summary>
    IPeerSession Attach(IPeerLink link);
}
