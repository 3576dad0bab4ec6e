namespace Cloud.Settlement.BlobStores;

/// <summary>How L1's beacon node is reached. The section Beacon of the configuration.</summary>
public sealed record BeaconOptions
{
    /// <summary>The node's REST interface, http or https.</summary>
    public required Uri Endpoint { get; init; }

    /// <summary>Further nodes, which are asked for the blobs that one does not give.</summary>
    public IReadOnlyList<Uri> Fallbacks { get; init; } = [];

    /// <summary>How it names blocks. By default the node is asked.</summary>
    public BeaconBlockId BlockId { get; init; } = BeaconBlockId.Detected;

    /// <summary>Seconds of an L1 slot, where the node does not tell them.</summary>
    public ulong SecondsPerSlot { get; init; } = 12;

    /// <summary>How long one request may take; from 100 ms to 5 min.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(20);
}
