namespace Cloud.Settlement.Following;

/// <summary>Only final checkpoints go to disk, so an L1 without finality would fill a follower's memory.</summary>
/// <param name="L1Blocks">Finality is overdue for a checkpoint with this many blocks above it.</param>
/// <param name="Gas">What the checkpoints that are not final may have used then.</param>
internal sealed record UnfinalLimit(ulong L1Blocks, ulong Gas)
{
    /// <summary>Ethereum takes up to 96 blocks. A unit of gas is estimated to keep 0.2 bytes of state.</summary>
    public static UnfinalLimit OfProcess { get; } = new(256, (ulong)GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Says why no further checkpoint may be executed; null if one may.</summary>
    /// <param name="chain">The followed checkpoints.</param>
    /// <param name="final">Height of L1's final block.</param>
    /// <param name="head">Height of the newest L1 block that was read.</param>
    public string? FindObstacle(IReadOnlyList<FollowedCheckpoint> chain, ulong final, ulong head)
    {
        (ulong gas, ulong oldest) = (0, head);
        for (int i = chain.Count - 1; i > 0 && chain[i].Posted.Block.Number > final; i--)
        {
            (gas, oldest) = (gas + (chain[i].Header?.GasUsed ?? 0), chain[i].Posted.Block.Number);
        }

        return gas > Gas && oldest + L1Blocks <= head
            ? $"L1's endpoint has named no final block above {final}, and no more checkpoints fit into memory."
            : null;
    }
}
