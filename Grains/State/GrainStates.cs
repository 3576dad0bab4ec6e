namespace Cloud.Grains.State;

/// <summary>Names under which grains keep their state.</summary>
public static class GrainStates
{
    /// <summary>The storage provider; it must be durable and refuse a write on top of another one.</summary>
    public const string Storage = "state";

    /// <summary>What a validator's key signed.</summary>
    public const string Ledger = "ledger";

    /// <summary>Proposals and certificates of a position.</summary>
    public const string Tally = "tally";

    /// <summary>The slasher's evidence.</summary>
    public const string Faults = "faults";
}
