using Cloud.Protocol.Primitives;

namespace Cloud.Replica.Verdicts;

/// <summary>Whether a slot's chunks execute the lists that the committee has accepted, at a fair fee.</summary>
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

    /// <summary>A block declares a fee target that neither L1's prices nor the chain's use explain.</summary>
    /// <param name="Block">Its number.</param>
    public sealed record Overcharges(ulong Block) : OrderVerdict;
}
