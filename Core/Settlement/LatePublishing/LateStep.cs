namespace Cloud.Settlement.LatePublishing;

/// <summary>What became of a late posting or a repair with the locked checkpoint of a slot.</summary>
internal abstract record LateStep
{
    private LateStep()
    {
    }

    /// <summary>It is on L1. The deed ends a sentence about the locked checkpoint.</summary>
    internal sealed record Posted(ulong Slot, Hash256 Transaction, string Deed) : LateStep;

    /// <summary>It is not there, and is tried again after the wait.</summary>
    internal sealed record Delayed(ulong Slot, string Reason, TimeSpan Wait) : LateStep;
}
