namespace Cloud.Simulation.Pipeline;

/// <summary>Which of the product's transports the silos run.</summary>
public enum SimulatedTransport
{
    /// <summary>Several silos that gossip and take over from each other.</summary>
    Clustered,

    /// <summary>One process with the whole committee.</summary>
    Local,

    /// <summary>Installations with keys, grains and disks of their own, which have only links between them.</summary>
    Peers,
}
