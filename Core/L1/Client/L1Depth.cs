namespace Cloud.L1.Client;

/// <summary>How deep a block must lie in L1's chain.</summary>
internal static class L1Depth
{
    /// <summary>
    /// The blocks above one after which it counts as settled, although it is not final: a node then takes steps that
    /// a reorganisation would make it repair.
    /// </summary>
    public const ulong Settled = 12;

    /// <summary>More than Ethereum needs for finality, and than a watcher follows a reorganisation: 96.</summary>
    public const ulong Firm = 128;

    /// <summary>The newest block that is final, or so deep that nothing waits for its finality any longer.</summary>
    public static ulong FirmBlock(ulong final, ulong head, ulong depth = Firm) =>
        Math.Max(final, head - Math.Min(head, depth));
}
