using Cloud.Execution.Blocks;

namespace Cloud.Gateway.JsonRpc;

/// <summary>Which logs of which blocks.</summary>
/// <param name="Filter">Which logs.</param>
/// <param name="From">First block; null for the default.</param>
/// <param name="To">Last block; null for the default.</param>
/// <param name="Block">The one block; null for a range.</param>
internal sealed record LogQuery(LogFilter Filter, BlockReference? From, BlockReference? To, Hash256? Block)
{
    /// <summary>Why a polled filter or a subscription cannot follow it; null where it can.</summary>
    public string? FollowFault => (From, To) switch
    {
        _ when Block is not null => "blockHash: only eth_getLogs takes it",
        (BlockReference.ByNumber from, BlockReference.ByNumber to) when from.Number > to.Number =>
            "invalid block range params: fromBlock is above toBlock",
        (_, null or BlockReference.ByNumber or BlockReference.Tagged { Tag: BlockTag.Latest or BlockTag.Pending }) =>
            null,
        _ => "toBlock: new logs come with the newest block, so a number, latest or pending is expected",
    };

    /// <summary>Whether a block that joins or leaves the chain is within the range.</summary>
    /// <param name="number">The block's height.</param>
    /// <returns>False only where a number excludes it.</returns>
    public bool Covers(ulong number) =>
        (From is not BlockReference.ByNumber from || number >= from.Number)
        && (To is not BlockReference.ByNumber to || number <= to.Number);
}
