using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Governance;

/// <summary>Reads views as of one L1 block.</summary>
internal sealed class PinnedViews(IL1Client client, Address rollup, BlockTag block, CancellationToken cancellationToken)
{
    /// <summary>Reads a view of the rollup, which must answer.</summary>
    internal Task<T> ReadAsync<T>(ContractView<T> view)
        where T : struct => ReadAsync(rollup, view);

    /// <summary>Reads a view that must answer.</summary>
    internal async Task<T> ReadAsync<T>(Address contract, ContractView<T> view)
        where T : struct
    {
        T? answer = await TryReadAsync(contract, view).ConfigureAwait(false);
        Expect(answer is not null);
        return answer.Value;
    }

    /// <summary>Reads a view; null where the contract lacks it, fails in it, or gives a malformed answer.</summary>
    internal async Task<T?> TryReadAsync<T>(Address contract, ContractView<T> view)
        where T : struct => view.Read(await TryCallAsync(new L1Call(contract, view.Data)).ConfigureAwait(false));

    /// <summary>Calls a view of a contract that may lack it, or fail in it. The answer is empty then.</summary>
    internal async Task<Bytes> TryCallAsync(L1Call call)
    {
        try
        {
            CallOutcome outcome = await client.CallAsync(call, block, cancellationToken).ConfigureAwait(false);
            return outcome is CallOutcome.Returned returned ? returned.Data : default;
        }
        catch (L1Exception exception) when (ExecutionFailures.In(exception.Failure) is not null)
        {
            return default;
        }
    }

    /// <summary>Fails the reading if an answer does not have the form that the contract gives it.</summary>
    internal void Expect([DoesNotReturnIf(false)] bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, null));
        }
    }
}
