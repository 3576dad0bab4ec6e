namespace Cloud.Testing.L1;

/// <summary>How a <see cref="BeaconNode"/> behaves.</summary>
public sealed record BeaconNodeOptions
{
    /// <summary>The anvil behind it: a node whose beacon endpoint names blocks by their height.</summary>
    public required Uri Execution { get; init; }

    /// <summary>Seconds of a slot.</summary>
    public ulong SecondsPerSlot { get; init; } = 12;

    /// <summary>When slot 0 begins, in Unix seconds; null for the timestamp of block 0.</summary>
    public ulong? GenesisTime { get; init; }

    /// <summary>Slots of an epoch.</summary>
    public ulong SlotsPerEpoch { get; init; } = 32;

    /// <summary>For how many slots blobs are kept; 4,096 epochs on Ethereum.</summary>
    public ulong RetentionSlots { get; init; } = 4_096 * 32;

    /// <summary>Chain id of its network; null for that of <see cref="Execution"/>.</summary>
    public ulong? ChainId { get; init; }

    /// <summary>How many slots it is behind.</summary>
    public ulong SlotsBehind { get; init; }

    /// <summary>Whether it keeps so few columns of the blobs that it cannot give them, as nodes do by default since Fusaka.</summary>
    public bool HasFewColumns { get; init; }
}
