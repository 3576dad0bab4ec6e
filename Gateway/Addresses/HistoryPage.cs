using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Addresses;

/// <summary>The outcome of a search in an address's history.</summary>
internal abstract record HistoryPage
{
    private HistoryPage()
    {
    }

    /// <summary>Transactions in the order of the search. A page ends with a whole block.</summary>
    /// <param name="Transactions">Each with its block.</param>
    /// <param name="IsAtEnd">Whether the search has reached the end of the chain.</param>
    internal sealed record Found(List<(BlockView Block, int Index)> Transactions, bool IsAtEnd) : HistoryPage;

    /// <summary>Nothing was found before the blocks that this node cannot search.</summary>
    internal sealed record Refused(RpcError Error) : HistoryPage;
}
