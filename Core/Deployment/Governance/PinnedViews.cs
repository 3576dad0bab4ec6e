using System.Diagnostics.CodeAnalysis;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>Reads views as of one L1 block.</summary>
internal sealed class PinnedViews(IL1Client client, Address rollup, BlockTag block, CancellationToken cancellationToken)
{
    /// <summary>Calls a view that must answer.</summary>
    internal async Task<Bytes> CallAsync(L1Call call)
    {
        Bytes answer = await TryCallAsync(call).ConfigureAwait(false);
        Expect(answer.Length >= Hash256.Length);
        return answer;
    }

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

    /// <summary>Calls a view of the rollup.</summary>
    internal Task<Bytes> CallAsync(Bytes data) => CallAsync(new L1Call(rollup, data));

    /// <summary>Calls a view of the rollup that takes one number or nothing, and returns a number.</summary>
    internal async Task<ulong> NumberAsync(string function, ulong? argument = null)
    {
        Bytes word = await CallAsync(RollupCalls.Query(function, argument)).ConfigureAwait(false);
        return new AbiReader(word.Span).UInt64();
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
