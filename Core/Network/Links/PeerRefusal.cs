namespace Cloud.Network.Links;

/// <summary>Why a link is closed.</summary>
/// <param name="Fault">The cause.</param>
/// <param name="Detail">Cause and remedy in words. It never has text that a peer has sent.</param>
internal sealed record PeerRefusal(PeerFault Fault, string Detail)
{
    /// <summary>Whether the peer closed the link, and not this node.</summary>
    public bool IsRemote { get; init; }

    public override string ToString() => $"{Fault}: {Detail}";
}
