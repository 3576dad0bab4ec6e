using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Traffic;

/// <summary>A chain behind Ethereum's JSON-RPC.</summary>
/// <param name="rpc">The endpoint.</param>
/// <param name="waits">Whether the answer comes when the transaction is in a flashblock (EIP-7966), and not when the pool has it.</param>
public sealed class RpcTarget(IJsonRpc rpc, bool waits) : ILoadTarget
{
    /// <summary>EIP-7966: the pool has it, and no flashblock had it in time.</summary>
    private const long AcceptedNotYetIn = 4;

    // The client speaks Ethereum's JSON-RPC, whichever layer answers.
    private readonly L1Client _client = new(rpc);

    /// <inheritdoc/>
    public async Task<Submission> SubmitAsync(Transaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        string method = waits ? "eth_sendRawTransactionSync" : "eth_sendRawTransaction";
        return await rpc.CallAsync(method, [Hex.Encode(transaction.Raw.Span)]).FailureAsync()
            .ConfigureAwait(false) switch
        {
            null => new Submission.Accepted(waits),
            L1Failure.Refused { Code: AcceptedNotYetIn } when waits => new Submission.Accepted(IsShown: false),
            L1Failure.Refused refused => new Submission.Refused(refused.Reason),
            var failure => new Submission.Unanswered(failure.Message),
        };
    }

    /// <inheritdoc/>
    public Task<ulong?> NextNonceAsync(Address account) =>
        _client.GetNonceAsync(account, BlockTag.Pending).OrNullAsync();
}
