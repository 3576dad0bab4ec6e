using Cloud.Duties.Alarms;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Node;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Support;

/// <summary>Setups and observations for scenarios with several installations.</summary>
internal static class Installations
{
    /// <summary>Short slots without faults.</summary>
    internal static PipelineSetup Of(PeerLayout layout) => PipelineSetup.ForSeeds().On(layout) with
    {
        EpochSlots = 32,
        MaxTime = TimeSpan.FromMinutes(10),
    };

    internal static PeerNetwork Network(this SimulatedPipeline pipeline, int silo) =>
        pipeline.Context.Silos[silo].Services.GetRequiredService<PeerNetwork>();

    internal static Alarm? FindAlarm(this SimulatedPipeline pipeline, int silo, string name) =>
        pipeline.Context.Silos[silo].Services.GetRequiredService<AlarmRegistry>().Active
            .FirstOrDefault(alarm => alarm.Kind.Name == name);

    /// <summary>Drops gossip by its sender, its receiver and its topic.</summary>
    internal static void LoseGossip(this SimulatedPipeline pipeline, Func<int, int, GossipTopic, bool> isLost) =>
        pipeline.Links.Change = (from, to, bytes) => PeerFrame.Decode(bytes) is { Kind: FrameKind.Gossip } frame
            ? (frame with { Items = frame.Items.RemoveAll(item => isLost(from, to, (GossipTopic)item[0])) }).Encode()
            : bytes;

    /// <summary>The installation that proposes a slot.</summary>
    internal static int ProposerHome(this SimulatedPipeline pipeline, ulong slot) =>
        pipeline.HomeOf(pipeline.ProposerOf(slot));

    /// <summary>Waits until every silo has a slot's checkpoint from L1, or a later one.</summary>
    internal static Task UntilAllHave(this SimulatedPipeline pipeline, ulong slot) => pipeline.Until(
        () => pipeline.Replicas.Values.All(replica => replica.View.CheckpointedSlot >= slot), what: $"slot {slot}");

    /// <summary>The transactions that a silo has shown as attested, and those of them that it has given up.</summary>
    internal static (int Given, int Broken) AttestedPromises(this SimulatedPipeline pipeline, int silo)
    {
        HashSet<Hash256> given = [];
        int broken = 0;
        foreach (StatusChange change in
            pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>().Select(static seen => seen.Change))
        {
            broken += change.Broken is not null && given.Contains(change.Transaction) ? 1 : 0;
            if (change.Status is TransactionStatus.Attested or TransactionStatus.Locked)
            {
                given.Add(change.Transaction);
            }
        }

        return (given.Count, broken);
    }
}
