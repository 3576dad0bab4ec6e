using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Gateway.Status;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static System.FormattableString;

namespace Cloud.Silo.Peering;

/// <summary>Counts the links to peers. Any number is healthy: a peer that is missing has an alarm.</summary>
internal sealed class PeerHealthCheck(IPeerRouter router) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ImmutableArray<PeerState> peers = router.Peers;
        int members = peers.Count(static peer => peer.Member is not null);
        string note = peers.IsEmpty ? "no links to other nodes"
            : Invariant($"links to members: {members}, to followers: {peers.Length - members}, ")
                + Invariant($"longest round trip: {peers.Max(static peer => peer.RoundTrip).TotalMilliseconds:F0} ms");
        return Task.FromResult(HealthCheckResult.Healthy(
            note, new Dictionary<string, object> { [StatusHealth.Value] = (double)peers.Length }));
    }
}
