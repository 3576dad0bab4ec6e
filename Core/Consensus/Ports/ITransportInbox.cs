using System.Collections.Immutable;

namespace Cloud.Consensus.Ports;

/// <summary>What a transport tells the duties of its process. Its methods may be called from any thread.</summary>
internal interface ITransportInbox
{
    /// <summary>Encoded chunk proposals arrived. The duties validate them.</summary>
    Task TakeChunks(ImmutableArray<byte[]> messages);

    /// <summary>Encoded messages of the agreement arrived. The duties validate them.</summary>
    Task TakeVotes(ImmutableArray<byte[]> messages);

    /// <summary>Another process is dead: its validators have to wake elsewhere now.</summary>
    void OnPeerLost();
}
