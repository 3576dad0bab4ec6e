namespace Cloud.Simulation.Pipeline;

/// <summary>Which of the product's transports the silos run.</summary>
public enum SimulatedTransport
{
    /// <summary>Several silos that gossip and take over from each other.</summary>
    Clustered,

    /// <summary>One process with the whole committee.</summary>
    Local,
}
