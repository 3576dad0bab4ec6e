using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>Reads views as of one L1 block. After a failure nothing more is asked, and all answers are empty.</summary>
internal sealed class PinnedViews(IL1Client client, Address rollup, BlockTag block, CancellationToken cancellationToken)
{
    private L1Failure? _failure;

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
        if (_failure is not null)
        {
            return default;
        }

        if ((await client.CallAsync(call, block, cancellationToken).ConfigureAwait(false))
            .TryGet(out CallOutcome? outcome, out L1Failure? failure))
        {
            return outcome is CallOutcome.Returned returned ? returned.Data : default;
        }

        _failure = ExecutionFailures.In(failure) is null ? failure : null;
        return default;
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
    internal void Expect(bool isWellFormed) =>
        _failure ??= isWellFormed ? null : new L1Failure.WrongVersion(rollup, RollupCalls.Version, null);

    /// <summary>What was read, or the first failure.</summary>
    internal L1Result<T> Result<T>(T value) =>
        _failure is null ? new L1Result<T>.Ok(value) : new L1Result<T>.Failed(_failure);
}
