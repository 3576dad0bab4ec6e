using Cloud.Gateway.Status;
using Cloud.Replica.Node;

namespace Cloud.Gateway.Webhooks;

/// <summary>Whether this gateway's events are those of the chain's present, and not of its own catching up.</summary>
internal sealed class ReplicaCurrency(ReplicaNode node, StatusHealth health, TimeProvider time)
{
    private const int MostSlotsBehind = 2;

    /// <summary>False while it catches up or rebuilds, and when its chain has stalled.</summary>
    public bool IsCurrent()
    {
        double age = time.GetUtcNow().ToUnixTimeSeconds() - (double)node.View.Latest.Header.Timestamp;
        return age <= ((node.Genesis.Timing.Slot * MostSlotsBehind) + node.Options.LongestRest).TotalSeconds
            && health.WasOk("silo");
    }
}
