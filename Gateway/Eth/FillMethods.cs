using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_fillTransaction: what a wallet has to know before it signs, in one answer.</summary>
/// <param name="chain">The chain.</param>
/// <param name="calls">Reads calls and searches gas limits.</param>
/// <param name="gate">Where they run.</param>
internal sealed class FillMethods(ChainReader chain, CallMethods calls, CallGate gate)
{
    private const int FillCost = 20;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() => [new("eth_fillTransaction", 1, FillAsync) { Cost = FillCost, Duration = RpcDuration.Call }];

    private ValueTask<RpcError?> FillAsync(RpcCall call) => calls.Prepare(call, BlockReference.Pending, default, default, out PreparedCall prepared) is { } error
        ? new(error)
        : gate.RunAsync(
            execution =>
            {
                if (prepared.Request is { GasPrice: not null, Fields.Authorizations.IsEmpty: false })
                {
                    return RpcError.Server("both gasPrice and authorizationList specified");
                }

                ulong gas = prepared.Request.Fields.GasLimit;
                if (!prepared.Request.HasGas && calls.Estimate(execution, prepared, isNow: true, out gas) is { } refusal)
                {
                    return refusal;
                }

                Write(call.Result, Transaction.Unsigned(Fill(prepared, gas), prepared.Request.Sender));
                return null;
            },
            call);

    private TransactionFields Fill(PreparedCall prepared, ulong gas)
    {
        ReplicaView view = chain.View;
        CallRequest request = prepared.Request;
        UInt256 tip = request.MaxTip
            ?? UInt256.Min(FeeMethods.SuggestTip(view, chain.Node.DataTarget), request.MaxFee ?? UInt256.MaxValue);
        ulong nonce = prepared.State.TryGetAccount(request.Sender, out Execution.State.Account account) ? account.Nonce : 0;
        return request.Fields with
        {
            Type = request.GasPrice is null ? request.Fields.Type : request.Fields.AccessList.IsEmpty ? TransactionType.Legacy : TransactionType.AccessList,
            Nonce = request.HasNonce ? request.Fields.Nonce : Math.Max(nonce, chain.Node.Pool.NextNonce(request.Sender)),
            GasLimit = gas,
            MaxPriorityFeePerGas = request.GasPrice ?? tip,

            // The base fee may double before the transaction is too cheap: go-ethereum's choice.
            MaxFeePerGas = request.GasPrice ?? request.MaxFee ?? ((2 * chain.NextBaseFee(view)) + tip),
        };
    }

    private static void Write(Utf8JsonWriter writer, Transaction transaction)
    {
        writer.WriteStartObject();
        writer.WriteHex("raw"u8, transaction.Raw.Span);
        writer.WriteStartObject("tx"u8);

        // Clients send these fields back, and a call with both a gas price and a fee cap is rejected.
        bool hasGasPrice = transaction.Type is TransactionType.Legacy or TransactionType.AccessList;
        BlockJson.WriteTransactionFields(writer, transaction, hasGasPrice ? transaction.MaxFeePerGas : (UInt256?)null);
        writer.WriteEndObject();
        writer.WriteEndObject();
    }
}
