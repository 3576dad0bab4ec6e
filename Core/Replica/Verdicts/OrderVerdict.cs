namespace Cloud.Replica.Verdicts;

/// <summary>Whether a slot's chunks execute the lists that the committee has accepted.</summary>
public abstract record OrderVerdict
{
    private OrderVerdict()
    {
    }

    /// <summary>They do, or the rollup has no certified batches.</summary>
    public sealed record Follows : OrderVerdict;

    /// <summary>The known order lacks their transactions so far, or a flood of slow gas delays its check.</summary>
    public sealed record Unknown : OrderVerdict;

    /// <summary>A chunk leaves out a transaction that could be executed at its place.</summary>
    /// <param name="Chunk">Index of the chunk in the slot.</param>
    /// <param name="Transaction">The transaction's hash.</param>
    public sealed record Omits(uint Chunk, Hash256 Transaction) : OrderVerdict;
}
