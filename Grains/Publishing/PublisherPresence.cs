namespace Cloud.Grains.Publishing;

/// <summary>Whether the rollup's publisher is awake in this silo: then this process is the one that does what has to be done once on L1.</summary>
public sealed class PublisherPresence
{
    // A count, because a duplicate activation can end here after its successor has started.
    private int _activations;

    /// <summary>Whether it is here. For a while it may be in two silos, or in none.</summary>
    public bool IsHere => Volatile.Read(ref _activations) > 0;

    internal void Join() => Interlocked.Increment(ref _activations);

    internal void Leave() => Interlocked.Decrement(ref _activations);
}
