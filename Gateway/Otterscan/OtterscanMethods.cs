using System.Text.Json;
using Cloud.Execution.State;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Tracing;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Otterscan;

/// <summary>What the block explorer Otterscan asks beyond Ethereum's methods. It sends heights as plain numbers.</summary>
/// <param name="chain">The chain.</param>
/// <param name="traces">Runs transactions again.</param>
/// <param name="indexer">Has the address index.</param>
internal sealed class OtterscanMethods(ChainReader chain, TraceMethods traces, AddressIndexer indexer)
{
    /// <summary>The version of Otterscan's interface that this is.</summary>
    private const int ApiLevel = 8;

    private const int BlockCost = 4;
    private const int TraceCost = 50;
    private const int MaxPage = 1000;
    private const int SelectorLength = 4;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("ots_getApiLevel", 0, WriteLevel),
        new("ots_hasCode", 2, HasCode),
        new("ots_getBlockDetails", 1, call => GetDetails(call, NumberAt(call.Parameters, 0))) { Cost = BlockCost },
        new("ots_getBlockDetailsByHash", 1, call => GetDetails(call, new BlockReference.ByHash(call.Parameters.Hash(0)))) { Cost = BlockCost },
        new("ots_getBlockTransactions", 3, GetTransactions) { Cost = BlockCost },
        new("ots_getTransactionBySenderAndNonce", 2, GetBySenderAndNonce) { Cost = BlockCost, Duration = RpcDuration.Call },
        new("ots_getContractCreator", 1, GetCreator) { Cost = BlockCost, Duration = RpcDuration.Call },
        new("ots_getInternalOperations", 1, call => traces.TraceTransactionAsync(call, budget => new OperationsTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_traceTransaction", 1, call => traces.TraceTransactionAsync(call, budget => new EntriesTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_getTransactionError", 1, call => traces.TraceTransactionAsync(call, budget => new ErrorTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_searchTransactionsBefore", 3, call => Search(call, isBefore: true)) { Cost = TraceCost, Duration = RpcDuration.Call },
        new("ots_searchTransactionsAfter", 3, call => Search(call, isBefore: false)) { Cost = TraceCost, Duration = RpcDuration.Call },
        new("erigon_getHeaderByNumber", 1, GetHeader),
    ];

    private static ValueTask<RpcError?> WriteLevel(RpcCall call)
    {
        call.Result.WriteNumberValue(ApiLevel);
        return default;
    }

    private static ulong UInt64At(RpcParameters parameters, int position) =>
        parameters.Raw(position) is { ValueKind: JsonValueKind.Number } number && number.TryGetUInt64(out ulong value) ? value : parameters.UInt64(position);

    private static BlockReference NumberAt(RpcParameters parameters, int position) =>
        parameters.Raw(position).ValueKind == JsonValueKind.Number ? new BlockReference.ByNumber(UInt64At(parameters, position)) : parameters.Block(position);

    private static ValueTask<RpcError?> WriteNull(RpcCall call, RpcError? pruned)
    {
        if (pruned is null)
        {
            call.Result.WriteNullValue();
        }

        return new(pruned);
    }

    private ValueTask<RpcError?> HasCode(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        BlockReference block = NumberAt(call.Parameters, 1);
        RpcError? error = call.Parameters.Error;
        if (error is null)
        {
            error = ChainReader.FindState(chain.View, block, out IStateReader state);
            if (error is null)
            {
                call.Result.WriteBooleanValue(state.TryGetAccount(in address, out Account account) && account.CodeHash != Keccak256.OfEmpty);
            }
        }

        return new(error);
    }

    private ValueTask<RpcError?> GetHeader(RpcCall call)
    {
        BlockReference reference = NumberAt(call.Parameters, 0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindHeader(chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(chain.View, reference));
        }

        BlockJson.WriteHeader(call.Result, block);
        return default;
    }

    private ValueTask<RpcError?> GetDetails(RpcCall call, BlockReference reference)
    {
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindBlock(chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(chain.View, reference));
        }

        UInt256 fees = UInt256.Zero;
        ulong before = 0;
        for (int i = 0; i < block.Receipts.Length; i++)
        {
            fees += BlockJson.EffectivePrice(block.Transactions[i], block.Header.BaseFeePerGas) * (UInt256)(block.Receipts[i].CumulativeGasUsed - before);
            before = block.Receipts[i].CumulativeGasUsed;
        }

        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteStartObject("block"u8);
        BlockJson.WriteHeaderFields(writer, block, hasBloom: false);
        writer.WriteQuantity("size"u8, (ulong)new Protocol.Blocks.Block(block.Header, block.Transactions).Encode().Length);
        writer.WriteQuantity("transactionCount"u8, (ulong)block.Transactions.Length);
        writer.WriteStartArray("uncles"u8);
        writer.WriteEndArray();
        writer.WriteEndObject();

        // Nobody is paid for a block but by its fees.
        writer.WriteStartObject("issuance"u8);
        writer.WriteQuantity("blockReward"u8, 0);
        writer.WriteQuantity("uncleReward"u8, 0);
        writer.WriteQuantity("issuance"u8, 0);
        writer.WriteEndObject();
        writer.WriteQuantity("totalFees"u8, in fees);
        writer.WriteEndObject();
        return default;
    }

    private ValueTask<RpcError?> GetTransactions(RpcCall call)
    {
        BlockReference reference = NumberAt(call.Parameters, 0);
        ulong page = UInt64At(call.Parameters, 1);
        int size = ReadSize(call.Parameters);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindBlock(chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(chain.View, reference));
        }

        // Page 0 has the block's last transactions.
        long end = Math.Max(0, block.Transactions.Length - ((long)Math.Min(page, int.MaxValue) * size));
        long start = Math.Max(0, end - size);
        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteStartObject("fullblock"u8);
        BlockJson.WriteHeaderFields(writer, block, hasBloom: false);
        writer.WriteQuantity("transactionCount"u8, (ulong)block.Transactions.Length);
        writer.WriteStartArray("uncles"u8);
        writer.WriteEndArray();
        writer.WriteStartArray("transactions"u8);
        for (long i = start; i < end; i++)
        {
            BlockJson.WriteTransaction(writer, block, (int)i, SelectorLength);
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
        writer.WriteStartArray("receipts"u8);
        for (long i = start; i < end; i++)
        {
            WriteReceipt(writer, block, (int)i);
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
        return default;
    }

    private static void WriteReceipt(Utf8JsonWriter writer, BlockView block, int index)
    {
        writer.WriteStartObject();
        BlockJson.WriteReceiptFields(writer, block, index, hasLogs: false);
        writer.WriteNumber("timestamp"u8, block.Header.Timestamp);
        writer.WriteEndObject();
    }

    private static int ReadSize(RpcParameters parameters)
    {
        ulong size = UInt64At(parameters, 2);
        if (size is 0 or > MaxPage)
        {
            parameters.Refuse(2, $"a page has from 1 to {MaxPage} transactions");
        }

        return (int)Math.Min(size, MaxPage);
    }

    private ValueTask<RpcError?> GetBySenderAndNonce(RpcCall call)
    {
        Address sender = call.Parameters.Address(0);
        ulong nonce = UInt64At(call.Parameters, 1);
        return FindFirst(
            call,
            state => state.TryGetAccount(in sender, out Account account) && account.Nonce > nonce,
            (block, i) => block.Transactions[i].Nonce == nonce && block.Transactions[i].TryGetSender(out Address from) && from == sender,
            (block, i) => call.Result.WriteHash(block.Transactions[i].Hash));
    }

    private ValueTask<RpcError?> GetCreator(RpcCall call)
    {
        Address contract = call.Parameters.Address(0);
        return FindFirst(
            call,
            state => state.TryGetAccount(in contract, out Account account) && account.CodeHash != Keccak256.OfEmpty,
            (block, i) => Participants.CreatedBy(block, i) == contract,
            (block, i) =>
            {
                _ = block.Transactions[i].TryGetSender(out Address creator);
                call.Result.WriteStartObject();
                call.Result.WriteHash("hash"u8, block.Transactions[i].Hash);
                call.Result.WriteAddress("creator"u8, in creator);
                call.Result.WriteEndObject();
            },
            known: new AddressHistory(indexer.Index, chain, call.Cancellation).FindCreation(contract));
    }

    /// <summary>Finds the block after which something holds that did not before, by halves, and in it the transaction that brought it about.</summary>
    /// <remarks>A block that is <c>known</c> from the index needs no search, and so no old state.</remarks>
    private ValueTask<RpcError?> FindFirst(
        RpcCall call,
        Func<IStateReader, bool> holds,
        Func<BlockView, int, bool> isIt,
        Action<BlockView, int> write,
        ulong? known = null)
    {
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        ReplicaView view = chain.View;
        ulong oldest = view.OldestState;
        ulong low = known ?? oldest;
        ulong high = known ?? view.NumberOf(Replica.Views.BlockTag.Pending);
        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            if (view.FindState(middle) is { } state && holds(state))
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        if (view.FindBlock(high) is { } block)
        {
            for (int i = 0; i < block.Transactions.Length; i++)
            {
                if (isIt(block, i))
                {
                    write(block, i);
                    return default;
                }
            }
        }

        bool isOlder = high == oldest && oldest > 0 && view.FindState(high) is { } first && holds(first);
        return WriteNull(call, isOlder ? PrunedErrors.OfState(view, high - 1) : PrunedErrors.OfBlock(view, high));
    }

    private ValueTask<RpcError?> Search(RpcCall call, bool isBefore)
    {
        Address address = call.Parameters.Address(0);
        ulong bound = UInt64At(call.Parameters, 1);
        int size = ReadSize(call.Parameters);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        AddressHistory history = new(indexer.Index, chain, call.Cancellation);
        HistoryPage page = history.Search(address, bound, size, isDescending: isBefore);
        if (page is not HistoryPage.Found(var found, var isAtEnd))
        {
            return new(((HistoryPage.Refused)page).Error);
        }

        // A page is in descending order in either case.
        if (!isBefore)
        {
            found.Reverse();
        }

        WritePage(call.Result, found, isFirst: isBefore ? bound == 0 : isAtEnd, isLast: isBefore ? isAtEnd : bound == 0);
        return default;
    }

    private static void WritePage(Utf8JsonWriter writer, List<(BlockView Block, int Index)> found, bool isFirst, bool isLast)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("txs"u8);
        foreach ((BlockView block, int index) in found)
        {
            BlockJson.WriteTransaction(writer, block, index);
        }

        writer.WriteEndArray();
        writer.WriteStartArray("receipts"u8);
        foreach ((BlockView block, int index) in found)
        {
            WriteReceipt(writer, block, index);
        }

        writer.WriteEndArray();
        writer.WriteBoolean("firstPage"u8, isFirst);
        writer.WriteBoolean("lastPage"u8, isLast);
        writer.WriteEndObject();
    }
}
