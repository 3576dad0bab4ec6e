using Cloud.Duties.Alarms;
using Cloud.Gateway.Eth;
using Cloud.Network.Node;
using Cloud.Replica.Node;

namespace Cloud.Silo.Peering;

/// <summary>Judges a node by its replica and its links. Only a follower depends on what its peers say.</summary>
internal sealed class NodeStanding(ReplicaNode replica, PeerNetwork network, AlarmRegistry alarms, bool isFollower)
    : INodeStanding
{
    public int Peers => network.Router.Peers.Length;

    public ulong? SyncTarget => !replica.Synced.IsCompleted || IsCutOff || Lag is not null
        || (isFollower && !network.HasCaughtUp) ? network.PeersHead ?? 0 : null;

    public bool IsCutOff =>
        isFollower && !network.Router.HasPeers && alarms.Active.Any(static alarm => alarm.Kind == PeerAlarms.NoPeers);

    /// <summary>How many blocks a follower is behind its peers, if more than a slot has; else null.</summary>
    internal ulong? Lag
    {
        get
        {
            ulong own = replica.View.Latest.Number;
            ulong slot = (ulong)Math.Ceiling(replica.Genesis.Timing.Slot / replica.Genesis.Timing.Chunk);
            return isFollower && network.PeersHead is { } head && head > own + slot ? head - own : null;
        }
    }
}
