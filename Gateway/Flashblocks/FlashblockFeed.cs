using Cloud.Gateway.Events;
using Cloud.Replica.Events;
using Cloud.Replica.Node;

namespace Cloud.Gateway.Flashblocks;

/// <summary>Puts the flashblocks that the node shows into the streams. Safe for several threads.</summary>
internal sealed class FlashblockFeed : INodeEventSink
{
    private readonly FlashblockFramer[] _framers;

    /// <summary>Makes a feed.</summary>
    /// <param name="node">Whose flashblocks.</param>
    /// <param name="streams">Where to.</param>
    public FlashblockFeed(ReplicaNode node, FlashblockStreams streams) => _framers =
    [
        new FlashblockFramer(node, streams.Merged, node.Options.Budgets.StreamInterval, needsReaders: false),
        new FlashblockFramer(node, streams.AddSingle(), TimeSpan.Zero, needsReaders: true),
    ];

    /// <summary>Whether an event concerns the streams.</summary>
    public static bool Needs(ReplicaEvent nodeEvent) =>
        nodeEvent is ReplicaEvent.FlashblockShown or ReplicaEvent.FlashblocksWithdrawn;

    /// <inheritdoc/>
    public void Handle(ReplicaEvent nodeEvent)
    {
        foreach (FlashblockFramer framer in _framers)
        {
            framer.Handle(nodeEvent);
        }
    }

    /// <inheritdoc/>
    public void HandleGap()
    {
        foreach (FlashblockFramer framer in _framers)
        {
            framer.HandleGap();
        }
    }
}
