namespace Cloud.Network.Links;

/// <summary>The router's end of one link. Dispose of it when the link has ended, for whatever reason.</summary>
internal interface IPeerSession : IDisposable
{
    /// <summary>The longest frame that the peer may send now: a few hundred bytes until it has shaken hands.</summary>
    int MaxFrameBytes { get; }

    /// <summary>Whether the peer has proven a validator key, or this node has dialed it.</summary>
    bool IsTrusted { get; }

    /// <summary>Handles a frame. The caller awaits this before it reads the next, and may reuse the memory.</summary>
    /// <remarks>Bad input closes the link and throws nothing.</remarks>
    ValueTask ReceiveAsync(ReadOnlyMemory<byte> frame);

    /// <summary>Closes the link for a fault that only the socket sees, such as a frame above the limit.</summary>
    void Refuse(PeerRefusal refusal);
}
