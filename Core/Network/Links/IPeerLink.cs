namespace Cloud.Network.Links;

/// <summary>A connection to another installation. It moves whole frames, in order, and knows nothing of them.</summary>
/// <remarks>Its members may be called from any thread, also after it has closed, and must not block.</remarks>
internal interface IPeerLink
{
    /// <summary>The other end for logs and health: the dialed URL, or the remote address.</summary>
    string Name { get; }

    /// <summary>Whether this node dialed it, as its settings say. Such a link counts against no cap.</summary>
    bool IsDialed { get; }

    /// <summary>Queues a frame, which is never changed afterwards.</summary>
    /// <returns>False if the link is closed or its bounded queue is full. The router then closes it.</returns>
    bool TrySend(ReadOnlyMemory<byte> frame);

    /// <summary>Sends what is queued, briefly, and closes. The last frame has told the peer the reason.</summary>
    void Close(PeerRefusal refusal);
}
