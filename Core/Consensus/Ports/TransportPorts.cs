using Cloud.Consensus.Signing;

namespace Cloud.Consensus.Ports;

/// <summary>Everything that depends on where the rest of the committee runs. A process has one.</summary>
/// <remarks>A duty gets only the ports that it calls. It calls them in every mode, and never asks which.</remarks>
internal sealed record TransportPorts(
    IGossip Gossip, ISyncStatus Sync, IMembership Membership, IHandover Handover, ISigningHost Signing)
{
    /// <summary>The ports of a transport that has all of them.</summary>
    internal static TransportPorts Of<T>(T transport)
        where T : class, IGossip, ISyncStatus, IMembership, IHandover, ISigningHost =>
        new(transport, transport, transport, transport, transport);
}
