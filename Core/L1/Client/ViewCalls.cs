using Cloud.L1.Abi;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>Calls views of contracts.</summary>
internal static class ViewCalls
{
    /// <summary>What a view returns at the newest block; null if it reverts, or its answer is malformed.</summary>
    public static Task<T?> ViewAsync<T>(
        this IL1Client client, Address contract, ContractView<T> view, CancellationToken token)
        where T : struct => client.ViewAsync(contract, view, BlockTag.Latest, token);

    /// <summary>What a view returns at a block; null if it reverts, or its answer is malformed.</summary>
    public static async Task<T?> ViewAsync<T>(
        this IL1Client client, Address contract, ContractView<T> view, BlockTag block, CancellationToken token)
        where T : struct =>
        await client.CallAsync(new L1Call(contract, view.Data), block, token).ConfigureAwait(false)
            is CallOutcome.Returned returned ? view.Read(returned.Data) : null;
}
