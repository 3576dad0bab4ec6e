namespace Cloud.Settlement.L1;

/// <summary>How deep a block must lie in L1's chain.</summary>
internal static class L1Depth
{
    /// <summary>
    /// The blocks above one after which it counts as settled, although it is not final: a node then takes steps that
    /// a reorganisation would make it repair.
    /// </summary>
    public const ulong Settled = 12;
}
