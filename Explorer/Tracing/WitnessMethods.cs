using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Processing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Explorer.Tracing;

/// <summary>debug_executionWitness: all that a program without the state needs to execute a block.</summary>
/// <param name="chain">The chain.</param>
/// <param name="gate">Where blocks run.</param>
/// <param name="options">Bounds.</param>
internal sealed class WitnessMethods(ChainReader chain, CallGate gate, RpcOptions options)
{
    private const int Cost = 50;

    public IEnumerable<RpcMethod> All() =>
        [new("debug_executionWitness", 1, AnswerAsync) { Cost = Cost, Duration = RpcDuration.Trace, BlockAt = 0 }];

    private static void WriteList(Utf8JsonWriter writer, string name, IEnumerable<ReadOnlyMemory<byte>> items)
    {
        writer.WriteStartArray(name);
        foreach (ReadOnlyMemory<byte> item in items)
        {
            writer.WriteHex(item.Span);
        }

        writer.WriteEndArray();
    }

    private static void WriteKeys(Utf8JsonWriter writer, RecordedReads reads)
    {
        writer.WriteStartArray("keys");
        foreach ((Address address, HashSet<UInt256> slots) in reads.Accounts)
        {
            writer.WriteAddress(in address);
            foreach (UInt256 slot in slots)
            {
                writer.WriteWord(in slot);
            }
        }

        writer.WriteEndArray();
    }

    private ValueTask<RpcError?> AnswerAsync(RpcCall call)
    {
        BlockReference reference = call.Parameters.RequiredBlock(0);
        ReplicaView view = call.Chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : ChainReader.FindBlock(view, reference) is not { } block ? new(ChainReader.BlockNotFound(view, reference))
            : block.Number == 0 ? new(RpcError.Server("genesis has no witness"))
            : gate.RunAsync(execution => Write(execution, view, block, call), call);
    }

    private RpcError? Write(BlockExecution execution, ReplicaView view, BlockView block, RpcCall call)
    {
        if (WorldStateLayer.LayerOf(view.FindState(block.Number - 1)) is not { } parent)
        {
            return PrunedErrors.OfState(view, block.Number - 1);
        }

        RecordedReads reads = new BlockReplay(chain, view, execution, call.Cancellation).Record(block, parent);
        if (parent.TryWitness(reads.Accounts, call.Cancellation) is not { } nodes)
        {
            return PrunedErrors.OfProof(view, block.Number - 1);
        }

        // A block can touch gigabytes of code. Hex takes two bytes for each.
        long room = (options.MaxResponseBytes / 2) - nodes.Sum(static node => (long)node.Length);
        ReadOnlyMemory<byte>[] codes =
            [.. reads.Codes.Select(hash => parent.GetCode(in hash)).TakeWhile(code => (room -= code.Length) >= 0)];
        if (room < 0)
        {
            return new(RpcErrorCode.ResponseTooLarge, $"response too large: at most {options.MaxResponseBytes} bytes");
        }

        List<ReadOnlyMemory<byte>> headers = [];
        for (ulong number = reads.OldestBlock; number < block.Number; number++)
        {
            if (view.FindHeader(number) is not BlockHeader header)
            {
                return ChainReader.HeaderNotFound;
            }

            headers.Add(header.Encode());
        }

        call.Result.WriteStartObject();
        WriteList(call.Result, "state", nodes.Select(static node => node.Memory));
        WriteList(call.Result, "codes", codes);
        WriteKeys(call.Result, reads);
        WriteList(call.Result, "headers", headers);
        call.Result.WriteEndObject();
        return null;
    }
}
