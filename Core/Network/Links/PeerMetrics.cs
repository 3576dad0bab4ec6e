using System.Diagnostics.Metrics;

namespace Cloud.Network.Links;

/// <summary>The instruments of the links to other installations.</summary>
/// <param name="meter">Null in a host without metrics.</param>
internal sealed class PeerMetrics(Meter? meter)
{
    private readonly Counter<long>? _bytes =
        meter?.CreateCounter<long>("preconf.peer.bytes", "{byte}", "Bytes on links to peers, by direction");

    private readonly Counter<long>? _messages = meter?.CreateCounter<long>(
        "preconf.peer.messages", "{message}", "Messages from peers: accepted, duplicate, ignored or rejected");

    private readonly Counter<long>? _refusals =
        meter?.CreateCounter<long>("preconf.peer.refusals", "{link}", "Links that this node has closed, by reason");

    internal void Observe(IPeerRouter router, Func<int> pooled)
    {
        meter?.CreateObservableGauge(
            "preconf.peers",
            () => new[] { Count("member", isMember: true), Count("follower", isMember: false) },
            "{peer}",
            "Connected peers, by role");
        meter?.CreateObservableGauge(
            "preconf.peer.pool", pooled, "{message}", "Messages of recent slots that this node remembers");

        Measurement<int> Count(string role, bool isMember) =>
            new(router.Peers.Count(peer => peer.Member.HasValue == isMember), Tag("role", role));
    }

    internal void OnSent(int bytes) => _bytes?.Add(bytes, Tag("direction", "sent"));

    internal void OnReceived(int bytes) => _bytes?.Add(bytes, Tag("direction", "received"));

    internal void OnMessage(string outcome) => _messages?.Add(1, Tag("outcome", outcome));

    internal void OnRefused(PeerFault fault) => _refusals?.Add(1, Tag("reason", fault.ToString()));

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
