using Cloud.Replica.Node;

namespace Cloud.Consensus.Ports;

/// <summary>The replica of this process, which opens after the classes that use it are constructed.</summary>
internal sealed class LocalReplica : ILocal<ReplicaNode>
{
    /// <summary>Null until the silo has started. Grains can be called earlier.</summary>
    internal ReplicaNode? Started { get; set; }

    public ReplicaNode Node => Started ?? throw new InvalidOperationException("The silo has not started.");
}
