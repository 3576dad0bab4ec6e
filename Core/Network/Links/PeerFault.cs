namespace Cloud.Network.Links;

/// <summary>The causes for which a link is closed. The numbers travel between installations.</summary>
internal enum PeerFault : byte
{
    /// <summary>The peer speaks another version of the protocol.</summary>
    OtherVersion = 1,

    /// <summary>The peer has another chain ID, rollup address or genesis block.</summary>
    OtherRollup = 2,

    /// <summary>The clocks differ by more than the limit.</summary>
    ClockSkew = 3,

    /// <summary>The peer's key is no registered validator.</summary>
    UnknownKey = 4,

    /// <summary>The handshake is out of order, or its signature is not over this link's nonces.</summary>
    BadHandshake = 5,

    /// <summary>The node has as many links of that kind as it accepts.</summary>
    TooManyPeers = 6,

    /// <summary>A frame is above the limit.</summary>
    TooLarge = 7,

    /// <summary>A frame cannot be decoded.</summary>
    Undecodable = 8,

    /// <summary>The peer has sent too many invalid messages.</summary>
    InvalidMessages = 9,

    /// <summary>The peer is over its budget of messages or bytes.</summary>
    Flooding = 10,

    /// <summary>The peer does not read what it is sent.</summary>
    TooSlow = 11,

    /// <summary>The peer has sent nothing for too long, or has not completed the handshake.</summary>
    Silent = 12,

    /// <summary>The link leads back to this node.</summary>
    Self = 13,

    /// <summary>The node is starting or stopping.</summary>
    NotRunning = 14,

    /// <summary>Only one of the two nodes has certified batches.</summary>
    OtherIngest = 15,
}
