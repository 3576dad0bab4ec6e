namespace Cloud.Network.Links;

/// <summary>The words for a closed link. Only the fault's number travels, so no peer's text reaches a log.</summary>
internal static class Refusals
{
    /// <summary>A refusal with its cause, and the remedy of its fault.</summary>
    internal static PeerRefusal Of(PeerFault fault, string cause) => new(fault, $"{cause} {RemedyOf(fault)}".TrimEnd());

    private static string RemedyOf(PeerFault fault) => fault switch
    {
        PeerFault.OtherVersion or PeerFault.Undecodable => "Run the same release on both nodes.",
        PeerFault.OtherRollup => "Check the peer's URL, and that both nodes have the same genesis.json.",
        PeerFault.OtherIngest => "Give both nodes the genesis.json of the deployment, which has the ingest mode.",
        PeerFault.ClockSkew => "Synchronise both clocks, for example with NTP.",
        PeerFault.UnknownKey => "Register the key with cloud validator register, or follow without a key.",
        PeerFault.TooManyPeers => "Dial another node, such as a follower.",
        PeerFault.TooSlow or PeerFault.Silent => "Check the network and the load of both nodes.",
        PeerFault.Self => "Remove this node's own URL from its peers.",
        _ => "",
    };
}
