using System.Text.Json;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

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
        L1Result<JsonElement> answer = await rpc.CallAsync(waits ? "eth_sendRawTransactionSync" : "eth_sendRawTransaction", [Hex.Encode(transaction.Raw.Span)]).ConfigureAwait(false);
        return answer.TryGet(out _, out L1Failure? failure) ? new Submission.Accepted(waits)
            : failure is not L1Failure.Refused refused ? new Submission.Unanswered(failure.Message)
            : waits && refused.Code == AcceptedNotYetIn ? new Submission.Accepted(IsShown: false)
            : new Submission.Refused(refused.Reason);
    }

    /// <inheritdoc/>
    public async Task<ulong?> NextNonceAsync(Address account) =>
        (await _client.GetNonceAsync(account, BlockTag.Pending).ConfigureAwait(false)).TryGet(out ulong nonce, out _) ? nonce : null;
}
