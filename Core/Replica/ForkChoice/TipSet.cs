namespace Cloud.Replica.ForkChoice;

/// <summary>The head of every view. Finalized &lt;= proven &lt;= checkpointed &lt;= locked &lt;= attested &lt;= proposed, each an ancestor of the next.</summary>
/// <param name="Proposed">Newest block that was re-executed here.</param>
/// <param name="Attested">Newest block that may be submitted.</param>
/// <param name="Checkpointed">Newest block on L1.</param>
/// <param name="Proven">Newest proven block.</param>
/// <param name="Finalized">Newest final block.</param>
public readonly record struct TipSet(BlockId Proposed, BlockId Attested, BlockId Checkpointed, BlockId Proven, BlockId Finalized)
{
    /// <summary>Newest block that is locked or on L1.</summary>
    public BlockId Locked { get; init; }

    /// <summary>The head of one view.</summary>
    /// <param name="tip">The view.</param>
    /// <returns>Its head.</returns>
    public BlockId this[Tip tip] => tip switch
    {
        Tip.Proposed => Proposed,
        Tip.Attested => Attested,
        Tip.Locked => Locked,
        Tip.Checkpointed => Checkpointed,
        Tip.Proven => Proven,
        Tip.Finalized => Finalized,
        _ => throw new ArgumentOutOfRangeException(nameof(tip), tip, null),
    };

    /// <summary>These tips with another head of one view.</summary>
    internal TipSet With(Tip tip, BlockId head) => tip switch
    {
        Tip.Proposed => this with { Proposed = head },
        Tip.Attested => this with { Attested = head },
        Tip.Locked => this with { Locked = head },
        Tip.Checkpointed => this with { Checkpointed = head },
        Tip.Proven => this with { Proven = head },
        _ => this with { Finalized = head },
    };
}
