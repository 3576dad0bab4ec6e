using System.Collections.Immutable;
using Cloud.Gateway.Status;
using Cloud.Network.Links;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static System.FormattableString;

namespace Cloud.Silo.Peering;

/// <summary>Counts the links to peers. Only a follower is unhealthy without them, or behind them.</summary>
internal sealed class PeerHealthCheck(IPeerRouter router, NodeStanding standing) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ImmutableArray<PeerState> peers = router.Peers;
        int members = peers.Count(static peer => peer.Member is not null);
        string note = peers.IsEmpty ? "no links to other nodes"
            : Invariant($"links to members: {members}, to followers: {peers.Length - members}, ")
                + Invariant($"longest round trip: {peers.Max(static peer => peer.RoundTrip).TotalMilliseconds:F0} ms");
        Dictionary<string, object> data = new() { [StatusHealth.Value] = (double)peers.Length };
        string? fault = standing.IsCutOff ? "this follower has no link, so it has old blocks and rejects transactions"
            : standing.Lag is { } lag ? Invariant($"this follower is {lag} blocks behind its peers")
            : null;
        return Task.FromResult(
            fault is null ? HealthCheckResult.Healthy(note, data) : HealthCheckResult.Unhealthy(fault, data: data));
    }
}
