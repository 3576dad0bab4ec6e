using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Explorer.Tracing;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Explorer.Otterscan;

/// <summary>What the block explorer Otterscan asks beyond Ethereum's methods. It sends heights as plain numbers.</summary>
/// <param name="chain">The chain.</param>
/// <param name="traces">Runs transactions again.</param>
/// <param name="indexer">Has the address index.</param>
/// <param name="gate">Limits searches, which execute the blocks that the indexer has not reached.</param>
internal sealed class OtterscanMethods(ChainReader chain, TraceMethods traces, AddressIndexer indexer, CallGate gate)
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
        new("ots_hasCode", 2, HasCode) { BlockAt = 1, Use = BlockUse.State },
        new("ots_getBlockDetails", 1, call => GetDetails(call, NumberAt(call.Parameters, 0)))
        {
            Cost = BlockCost, BlockAt = 0,
        },
        new("ots_getBlockDetailsByHash", 1, call => GetDetails(call, new BlockReference.ByHash(call.Parameters.Hash(0)))) { Cost = BlockCost },
        new("ots_getBlockTransactions", 3, GetTransactions) { Cost = BlockCost, BlockAt = 0 },
        new("ots_getTransactionBySenderAndNonce", 2, GetBySenderAndNonce) { Cost = BlockCost, Duration = RpcDuration.Call },
        new("ots_getContractCreator", 1, GetCreator) { Cost = TraceCost, Duration = RpcDuration.Call },
        new("ots_getInternalOperations", 1, call => traces.TraceTransactionAsync(call, budget => new OperationsTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_traceTransaction", 1, call => traces.TraceTransactionAsync(call, budget => new EntriesTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_getTransactionError", 1, call => traces.TraceTransactionAsync(call, budget => new ErrorTracer(budget))) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("ots_searchTransactionsBefore", 3, call => Search(call, isBefore: true)) { Cost = TraceCost, Duration = RpcDuration.Call },
        new("ots_searchTransactionsAfter", 3, call => Search(call, isBefore: false)) { Cost = TraceCost, Duration = RpcDuration.Call },
        new("erigon_getHeaderByNumber", 1, GetHeader) { BlockAt = 0 },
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

    private static ValueTask<RpcError?> HasCode(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        BlockReference block = NumberAt(call.Parameters, 1);
        RpcError? error = call.Parameters.Error;
        if (error is null)
        {
            error = ChainReader.FindState(call.Chain, block, out IStateReader state);
            if (error is null)
            {
                call.Result.WriteBooleanValue(state.TryGetAccount(in address, out Account account) && account.CodeHash != Keccak256.OfEmpty);
            }
        }

        return new(error);
    }

    private static ValueTask<RpcError?> GetHeader(RpcCall call)
    {
        BlockReference reference = NumberAt(call.Parameters, 0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindHeader(call.Chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(call.Chain.View, reference));
        }

        BlockJson.WriteHeader(call.Result, block);
        return default;
    }

    private static ValueTask<RpcError?> GetDetails(RpcCall call, BlockReference reference)
    {
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindBlock(call.Chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(call.Chain.View, reference));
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
        writer.WriteQuantity("size"u8, (ulong)new Ethereum.Blocks.Block(block.Header, block.Transactions).Encode().Length);
        writer.WriteNumber("transactionCount"u8, block.Transactions.Length);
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

    private static ValueTask<RpcError?> GetTransactions(RpcCall call)
    {
        BlockReference reference = NumberAt(call.Parameters, 0);
        ulong page = UInt64At(call.Parameters, 1);
        int size = ReadSize(call.Parameters);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (ChainReader.FindBlock(call.Chain.View, reference) is not { } block)
        {
            return WriteNull(call, PrunedErrors.OfBlock(call.Chain.View, reference));
        }

        // Page 0 has the block's last transactions.
        long end = Math.Max(0, block.Transactions.Length - ((long)Math.Min(page, int.MaxValue) * size));
        long start = Math.Max(0, end - size);
        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteStartObject("fullblock"u8);
        BlockJson.WriteHeaderFields(writer, block, hasBloom: false);
        writer.WriteNumber("transactionCount"u8, block.Transactions.Length);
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
            WriteReceipt(writer, block, (int)i, hasLogs: false);
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
        return default;
    }

    private static void WriteReceipt(Utf8JsonWriter writer, BlockView block, int index, bool hasLogs)
    {
        writer.WriteStartObject();
        BlockJson.WriteReceiptFields(writer, block, index, hasLogs: hasLogs);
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
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        ReplicaView view = chain.View;
        if (FindFirst(view, HasUsed) is not { } number)
        {
            return WriteNull(call, null);
        }

        if (view.FindBlock(number) is not { } block)
        {
            return new(ChainReader.BlockNotFound(view, new BlockReference.ByNumber(number)));
        }

        Transaction? found = block.Transactions.FirstOrDefault(
            one => one.Nonce == nonce && one.TryGetSender(out Address from) && from == sender);
        if (found is null)
        {
            return WriteNull(call, WhyUnknown(view, number));
        }

        call.Result.WriteHash(found.Hash);
        return default;

        bool HasUsed(IStateReader state) => state.TryGetAccount(in sender, out Account account) && account.Nonce > nonce;
    }

    private ValueTask<RpcError?> GetCreator(RpcCall call)
    {
        Address contract = call.Parameters.Address(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        // The index knows the contracts that a transaction deploys itself, so these need no old state.
        ulong? indexed = new AddressHistory(indexer.Index, chain, call.Cancellation).FindCreation(contract);
        ReplicaView view = chain.View;
        if ((indexed ?? FindFirst(view, HasCode)) is not ({ } number and > 0))
        {
            return WriteNull(call, null);
        }

        if (view.FindBlock(number) is not { } block)
        {
            return new(ChainReader.BlockNotFound(view, new BlockReference.ByNumber(number)));
        }

        for (int i = 0; i < block.Transactions.Length; i++)
        {
            if (Participants.CreatedBy(block, i) == contract && block.Transactions[i].TryGetSender(out Address sender))
            {
                Write((i, sender));
                return default;
            }
        }

        return number <= view.OldestState
            ? new(WhyUnknown(view, number))
            : traces.FindCreationAsync(call, view, block, contract, Write);

        bool HasCode(IStateReader state) =>
            state.TryGetAccount(in contract, out Account account) && account.CodeHash != Keccak256.OfEmpty;

        void Write((int Index, Address Creator)? creation)
        {
            if (creation is not var (index, creator))
            {
                // An account that delegates by EIP-7702 has code, and no creator.
                call.Result.WriteNullValue();
                return;
            }

            call.Result.WriteStartObject();
            call.Result.WriteHash("hash"u8, block.Transactions[index].Hash);
            call.Result.WriteAddress("creator"u8, in creator);
            call.Result.WriteEndObject();
        }
    }

    /// <summary>The first block with a state after which something holds, by binary search; null if it does not hold now.</summary>
    private static ulong? FindFirst(ReplicaView view, Func<IStateReader, bool> holds)
    {
        (ulong low, ulong high) = (view.OldestState, view.NumberOf(Replica.Views.BlockTag.Pending));
        if (!Holds(high))
        {
            return null;
        }

        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            (low, high) = Holds(middle) ? (low, middle) : (middle + 1, high);
        }

        return high;

        bool Holds(ulong number) =>
            holds(view.FindState(number) ?? throw new StateUnavailableException(number, view.OldestState));
    }

    /// <summary>What holds in the oldest state may have come about in any block up to it.</summary>
    private static RpcError? WhyUnknown(ReplicaView view, ulong number) =>
        number <= view.OldestState && number > 0 ? PrunedErrors.OfState(view, number - 1) : null;

    private ValueTask<RpcError?> Search(RpcCall call, bool isBefore)
    {
        Address address = call.Parameters.Address(0);
        ulong bound = UInt64At(call.Parameters, 1);
        int size = ReadSize(call.Parameters);
        return call.Parameters.Error is { } error
            ? new(error)
            : gate.RunAsync(_ => Search(call, address, bound, size, isBefore), call);
    }

    private RpcError? Search(RpcCall call, Address address, ulong bound, int size, bool isBefore)
    {
        AddressHistory history = new(indexer.Index, chain, call.Cancellation);
        HistoryPage page = history.Search(address, bound, size, isDescending: isBefore);
        if (page is not HistoryPage.Found(var found, var isAtEnd))
        {
            return ((HistoryPage.Refused)page).Error;
        }

        // A page is in descending order in either case.
        if (!isBefore)
        {
            found.Reverse();
        }

        (bool isFirst, bool isLast) = isBefore ? (bound == 0, isAtEnd) : (isAtEnd, bound == 0);
        WritePage(call.Result, found, isFirst, isLast, history.CallsFrom);
        return null;
    }

    private static void WritePage(
        Utf8JsonWriter writer, List<(BlockView Block, int Index)> found, bool isFirst, bool isLast, ulong callsFrom)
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
            WriteReceipt(writer, block, index, hasLogs: true);
        }

        writer.WriteEndArray();
        writer.WriteBoolean("firstPage"u8, isFirst);
        writer.WriteBoolean("lastPage"u8, isLast);
        if (callsFrom > 0)
        {
            writer.WriteQuantity("internalCallsFrom"u8, callsFrom);
        }

        writer.WriteEndObject();
    }
}
