using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Blocks;
using Cloud.Execution.Processing;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;
using Cloud.Tenants;
using NodeTag = Cloud.Replica.Views.BlockTag;

namespace Cloud.Gateway.Sponsoring;

/// <summary>The bundler methods of ERC-4337, for operations that an API key pays for.</summary>
internal sealed class BundlerMethods(ChainReader chain, CallGate gate, Sponsor sponsor, AddressIndexer indexer)
    : IGatewayModule
{
    /// <summary>How many stored blocks are searched for an operation while the address index is being built.</summary>
    private const ulong SearchedBlocks = 2_000;

    private readonly CallScenes _scenes = new(chain);

    private IEnumerable<Address> Deployed => UserOperations.EntryPoints.Where(address =>
        chain.View.FindState(NodeTag.Latest) is { } state && state.TryGetAccount(address, out var account)
        && account.CodeHash != Keccak256.OfEmpty);

    /// <inheritdoc/>
    public IEnumerable<RpcMethod> Methods() =>
    [
        new("eth_supportedEntryPoints", 0, WriteEntryPoints),
        Method("eth_estimateUserOperationGas", 2, 40, call => WithOperationAsync(call, EstimateAsync)),
        Method("eth_sendUserOperation", 2, 40, call => WithOperationAsync(call, SendAsync)),
        Method("eth_getUserOperationReceipt", 1, 10, call => FindAsync(call, WriteReceipt)),
        Method("eth_getUserOperationByHash", 1, 10, call => FindAsync(call, WriteOperation)),
    ];

    private static RpcMethod Method(string name, int parameters, int cost, RpcHandler handler) =>
        new(name, parameters, async call =>
        {
            try
            {
                return await handler(call);
            }
            catch (TenantStoreException failure)
            {
                return RpcError.Server($"{failure.Message} Send the same request again.");
            }
        })
        {
            Cost = cost,
            Duration = RpcDuration.Call,
        };

    private static void WriteReceipt(Utf8JsonWriter writer, Hash256 hash, Address entryPoint, TransactionView mined)
    {
        OperationEvent ending = OperationEvent.Find(mined.Receipt.Logs, entryPoint, hash)!;
        BlockView block = mined.Block;
        writer.WriteStartObject();
        writer.WriteHash("userOpHash"u8, hash);
        writer.WriteAddress("entryPoint"u8, entryPoint);
        writer.WriteAddress("sender"u8, ending.Sender);
        writer.WriteQuantity("nonce"u8, ending.Nonce);
        writer.WriteQuantity("actualGasCost"u8, ending.GasCost);
        writer.WriteQuantity("actualGasUsed"u8, ending.GasUsed);
        writer.WriteBoolean("success"u8, ending.Succeeded);
        writer.WriteHex("reason"u8, ending.Reason.Span);
        writer.WriteStartArray("logs"u8);
        for (int i = ending.Logs.From, first = BlockJson.FirstLogOf(block, mined.Index); i < ending.Logs.To; i++)
        {
            BlockJson.WriteLog(
                writer, mined.Receipt.Logs[i], block.Number, block.IsPending ? default : block.Hash,
                block.Header.Timestamp, mined.Transaction.Hash, mined.Index, first + i, isRemoved: false);
        }

        writer.WriteEndArray();
        writer.WritePropertyName("receipt"u8);
        BlockJson.WriteReceipt(writer, block, mined.Index);
        writer.WriteEndObject();
    }

    private static void WriteOperation(Utf8JsonWriter writer, Hash256 hash, Address entryPoint, TransactionView mined)
    {
        // Only a bundle of the form that the sponsor sends is decoded.
        if (!mined.Transaction.TryGetSender(out Address payer)
            || UserOperation.Of(mined.Transaction, payer) is not { } one)
        {
            writer.WriteNullValue();
            return;
        }

        writer.WriteStartObject();
        writer.WritePropertyName("userOperation"u8);
        one.Write(writer);
        writer.WriteAddress("entryPoint"u8, entryPoint);
        writer.WriteQuantity("blockNumber"u8, mined.Block.Number);
        writer.WriteHashOrNull("blockHash"u8, mined.Block.IsPending ? null : mined.Block.Hash);
        writer.WriteHash("transactionHash"u8, mined.Transaction.Hash);
        writer.WriteEndObject();
    }

    private ValueTask<RpcError?> WriteEntryPoints(RpcCall call)
    {
        call.Result.WriteStartArray();
        Deployed.ToList().ForEach(address => call.Result.WriteAddress(address));
        call.Result.WriteEndArray();
        return default;
    }

    private async ValueTask<RpcError?> WithOperationAsync(RpcCall call, Func<Request, ValueTask<RpcError?>> answer)
    {
        UserOperation operation = UserOperation.Read(call.Parameters);
        if (!Deployed.Contains(operation.EntryPoint))
        {
            call.Parameters.Refuse(1, "eth_supportedEntryPoints does not list this EntryPoint");
        }

        if (call.Parameters.Error is { } error)
        {
            return error;
        }

        string? name = call.Session.Client.ApiKey?.Id;
        SponsorBook book = name is null ? SponsorBook.Empty : await sponsor.ReadAsync(call.Cancellation);
        if (book.Find(name) is not { } key)
        {
            return new(BundlerErrorCode.NotSponsored, "the request has no API key with a budget for gas");
        }

        Address payer = Address.Parse(book.Account!);
        return _scenes.Find(new(chain.View, null), BlockReference.Pending, out Scene scene)
            ?? await answer(new(call, key, execution => new(execution, scene, operation, payer)));
    }

    private ValueTask<RpcError?> EstimateAsync(Request request) => gate.RunAsync(
        execution =>
        {
            if (request.Trial(execution).Estimate(out ulong verification, out ulong call) is { } refusal)
            {
                return refusal;
            }

            Utf8JsonWriter writer = request.Call.Result;
            writer.WriteStartObject();

            // It repays a bundler for its transaction, and a sponsor is repaid nothing.
            writer.WriteQuantity("preVerificationGas"u8, 0);
            writer.WriteQuantity("verificationGasLimit"u8, verification);
            writer.WriteQuantity("callGasLimit"u8, call);
            writer.WriteEndObject();
            return null;
        },
        request.Call);

    private async ValueTask<RpcError?> SendAsync(Request request)
    {
        (Hash256 hash, TransactionFields fields, RpcError? simulationError) = (default, new(), null);
        RpcError? error = await gate.RunAsync(
            execution =>
            {
                RpcError? hashError = request.Trial(execution).FindHash(out hash);
                simulationError = hashError ?? request.Trial(execution).Check(request.Key.Contracts, out fields);
                return hashError;
            },
            request.Call);

        // The repetition of an operation that has run fails its simulation, and must still get its hash.
        error ??= await sponsor.PayAsync(request.Key.Key, hash, fields, simulationError, request.Call.Cancellation);
        if (error is null)
        {
            request.Call.Result.WriteHash(hash);
        }

        return error;
    }

    private async ValueTask<RpcError?> FindAsync(
        RpcCall call, Action<Utf8JsonWriter, Hash256, Address, TransactionView> write)
    {
        Hash256 hash = call.Parameters.Hash(0);
        if (call.Parameters.Error is { } error)
        {
            return error;
        }

        AddressHistory history = new(indexer.Index, chain, call.Cancellation);
        ReplicaView view = chain.View;
        LogFilter filter = new(UserOperations.EntryPoints, [[UserOperations.Topic], [hash]]);
        foreach ((ulong from, ulong to) in history.FindRanges(Participants.StandInFor(hash), SearchedBlocks))
        {
            if (view.FindLogs(filter, from, to, 1, call.Cancellation) is LogSearch.Found { Logs: [var log] })
            {
                if (view.FindTransaction(log.TransactionHash) is not { } mined)
                {
                    return ChainReader.BlockNotFound(view, new BlockReference.ByNumber(log.BlockNumber));
                }

                write(call.Result, hash, log.Log.Address, mined);
                return null;
            }
        }

        SponsorBook book =
            call.Session.Client.ApiKey is null ? SponsorBook.Empty : await sponsor.ReadAsync(call.Cancellation);
        string? sent = book.Claims.LastOrDefault(claim => claim.Operation == $"{hash}")?.Transaction;
        call.Result.WriteNullValue();
        return (sent is null ? null : view.FindTransaction(Hash256.Parse(sent))) switch
        {
            // The EntryPoint logs nothing of an operation that it rejects, so its client would wait in vain.
            { Receipt.Succeeded: false } =>
                new(BundlerErrorCode.Rejected, $"the operation failed after its simulation: {sent} reverted", sent),

            // It waits for a block, so no old block has it.
            null when sent is not null => null,
            _ => history.FindGap(SearchedBlocks),
        };
    }

    private sealed record Request(RpcCall Call, Sponsorship Key, Func<BlockExecution, OperationTrial> Trial);
}
