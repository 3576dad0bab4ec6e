namespace Cloud.Consensus.Ports;

/// <summary>The <see cref="LocalReplica"/>, narrowed to the port that a duty needs.</summary>
/// <typeparam name="TPort">The port for building, voting or importing, or only that for reading.</typeparam>
internal interface ILocal<out TPort>
{
    /// <summary>The replica.</summary>
    /// <exception cref="InvalidOperationException">The silo has not started.</exception>
    TPort Node { get; }
}
