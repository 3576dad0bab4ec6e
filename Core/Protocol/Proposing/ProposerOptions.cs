namespace Cloud.Protocol.Proposing;

/// <summary>What a proposer decides by itself.</summary>
public sealed record ProposerOptions
{
    /// <summary>Transactions that a chunk needs; 0 allows an empty first chunk. Later chunks of a slot need at least one, but for <see cref="StaysAwakeFor"/>.</summary>
    public int MinTransactions { get; init; } = 1;

    /// <summary>So long after a transaction chunks keep coming, be they empty, for those who wait for some blocks on top of it. Zero for not at all.</summary>
    public TimeSpan StaysAwakeFor { get; init; }

    /// <summary>Whether a slot without transactions gets one empty chunk at its end, and so a checkpoint, unless the chain may rest.</summary>
    public bool BuildCheckpointIfEmpty { get; init; } = true;
}
