using System.Collections.Immutable;

namespace Cloud.Consensus.Ports;

/// <summary>What a transport tells the duties of its process. Its methods may be called from any thread.</summary>
internal interface ITransportInbox
{
    /// <summary>Encoded chunk proposals arrived. The duties validate them.</summary>
    Task TakeChunks(ImmutableArray<byte[]> messages);

    /// <summary>Encoded skips arrived. The duties validate them.</summary>
    Task TakeSkips(ImmutableArray<byte[]> messages);

    /// <summary>Another process is dead: its validators have to wake elsewhere now.</summary>
    void OnPeerLost();
}
