using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_ methods that read accounts.</summary>
/// <param name="chain">The chain.</param>
/// <param name="gate">Where proofs are computed: those of old blocks take a while.</param>
/// <param name="options">Bounds.</param>
internal sealed class StateMethods(ChainReader chain, CallGate gate, RpcOptions options)
{
    private const int ProofCost = 10;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_getBalance", 2, GetBalance) { BlockAt = 1, Use = BlockUse.State },
        new("eth_getTransactionCount", 2, GetTransactionCount) { BlockAt = 1, Use = BlockUse.State },
        new("eth_getCode", 2, GetCode) { BlockAt = 1, Use = BlockUse.State },
        new("eth_getStorageAt", 3, GetStorageAt) { BlockAt = 2, Use = BlockUse.State },
        new("eth_getStorageValues", 2, GetStorageValues) { Cost = ProofCost, BlockAt = 1, Use = BlockUse.State },
        new("eth_getProof", 3, GetProof) { Cost = ProofCost, Duration = RpcDuration.Call, BlockAt = 2 },
    ];

    private static ValueTask<RpcError?> GetBalance(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        BlockReference block = call.Parameters.Block(1);
        return Answer(call, block, (state, writer) => writer.WriteQuantity(state.TryGetAccount(in address, out Account account) ? account.Balance : UInt256.Zero));
    }

    private ValueTask<RpcError?> GetTransactionCount(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        BlockReference block = call.Parameters.Block(1);
        bool isPending = block == BlockReference.Pending;
        return Answer(call, block, (state, writer) =>
        {
            ulong nonce = state.TryGetAccount(in address, out Account account) ? account.Nonce : 0;
            // Two transactions sent within one flashblock need two nonces: those that wait count, too.
            writer.WriteQuantity(isPending ? Math.Max(nonce, chain.Node.Pool.NextNonce(in address)) : nonce);
        });
    }

    private static ValueTask<RpcError?> GetCode(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        BlockReference block = call.Parameters.Block(1);
        return Answer(call, block, (state, writer) =>
            writer.WriteHex(state.TryGetAccount(in address, out Account account) ? state.GetCode(account.CodeHash).Span : default));
    }

    private static ValueTask<RpcError?> GetStorageAt(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        UInt256 slot = call.Parameters.Slot(1);
        BlockReference block = call.Parameters.Block(2);
        return Answer(call, block, (state, writer) => writer.WriteWord(state.GetStorage(in address, in slot)));
    }

    private ValueTask<RpcError?> GetStorageValues(RpcCall call)
    {
        JsonElement wanted = call.Parameters.Object(0);
        BlockReference block = call.Parameters.Block(1);
        List<(Address Address, List<UInt256> Slots)> requests = [];
        int count = 0;
        if (wanted.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty account in wanted.EnumerateObject())
            {
                if (!Address.TryParse(account.Name, null, out Address address))
                {
                    call.Parameters.Refuse(0, "an address is expected as key");
                    break;
                }

                List<UInt256> slots = ReadSlots(call.Parameters, 0, account.Value);
                requests.Add((address, slots));
                count += slots.Count;
            }
        }

        if (call.Parameters.Error is null && (count == 0 || count > options.MaxProofSlots))
        {
            return new(RpcError.InvalidParams(count == 0 ? "empty request" : $"too many slots: at most {options.MaxProofSlots} are allowed"));
        }

        return Answer(call, block, (state, writer) =>
        {
            writer.WriteStartObject();
            foreach ((Address address, List<UInt256> slots) in requests)
            {
                writer.WriteStartArray(address.ToString());
                foreach (UInt256 slot in slots)
                {
                    writer.WriteWord(state.GetStorage(in address, in slot));
                }

                writer.WriteEndArray();
            }

            writer.WriteEndObject();
        });
    }

    private static ValueTask<RpcError?> Answer(
        RpcCall call, BlockReference block, Action<IStateReader, Utf8JsonWriter> write)
    {
        RpcError? error = call.Parameters.Error;
        if (error is null)
        {
            error = ChainReader.FindState(call.Chain, block, out IStateReader state);
            if (error is null)
            {
                write(state, call.Result);
            }
        }

        return new(error);
    }

    private ValueTask<RpcError?> GetProof(RpcCall call)
    {
        Address address = call.Parameters.Address(0);
        List<UInt256> slots = ReadSlots(call.Parameters, 1, call.Parameters.Raw(1));
        BlockReference reference = call.Parameters.Block(2);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        ReplicaView view = call.Chain.View;
        if (ChainReader.NumberOf(view, reference) is not { } number
            || (number > view.Latest.Number && reference != BlockReference.Pending))
        {
            return new(PrunedErrors.OfBlock(view, reference) ?? ChainReader.HeaderNotFound);
        }

        return gate.RunAsync(
            _ =>
            {
                if (view.Prove(number, in address, slots.ToArray(), call.Cancellation) is not { } proof)
                {
                    return PrunedErrors.OfProof(view, number);
                }

                WriteProof(call, in address, proof);
                return null;
            },
            call);
    }

    private static void WriteProof(RpcCall call, in Address address, AccountProof proof)
    {
        Utf8JsonWriter writer = call.Result;
        Account account = proof.Account ?? new Account(0, UInt256.Zero, Keccak256.OfEmpty);
        writer.WriteStartObject();
        writer.WriteAddress("address"u8, in address);
        WriteNodes(writer, "accountProof"u8, proof.Nodes);
        writer.WriteQuantity("balance"u8, account.Balance);
        writer.WriteHash("codeHash"u8, account.CodeHash);
        writer.WriteQuantity("nonce"u8, account.Nonce);
        writer.WriteHash("storageHash"u8, proof.StorageRoot);
        writer.WriteStartArray("storageProof"u8);
        for (int i = 0; i < proof.Storage.Length; i++)
        {
            writer.WriteStartObject();
            // Short keys come back as numbers and long ones as words, each as it was asked for.
            if (RpcValues.Text(call.Parameters.Raw(1)[i]) is { Length: 66 })
            {
                writer.WritePropertyName("key"u8);
                writer.WriteWord(proof.Storage[i].Key);
            }
            else
            {
                writer.WriteQuantity("key"u8, proof.Storage[i].Key);
            }

            writer.WriteQuantity("value"u8, proof.Storage[i].Value);
            WriteNodes(writer, "proof"u8, proof.Storage[i].Nodes);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private List<UInt256> ReadSlots(RpcParameters parameters, int position, JsonElement array)
    {
        List<UInt256> slots = [];
        if (array.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            return slots;
        }

        if (array.ValueKind != JsonValueKind.Array)
        {
            parameters.Refuse(position, "an array of storage keys is expected");
            return slots;
        }

        if (array.GetArrayLength() > options.MaxProofSlots)
        {
            parameters.Refuse(position, $"too many keys: at most {options.MaxProofSlots} are allowed");
            return slots;
        }

        foreach (JsonElement element in array.EnumerateArray())
        {
            if (RpcValues.TryReadSlot(element, out UInt256 slot) is { } fault)
            {
                parameters.Refuse(position, fault);
            }

            slots.Add(slot);
        }

        return slots;
    }

    private static void WriteNodes(Utf8JsonWriter writer, ReadOnlySpan<byte> name, IEnumerable<Bytes> nodes)
    {
        writer.WriteStartArray(name);
        foreach (Bytes node in nodes)
        {
            writer.WriteHex(node.Span);
        }

        writer.WriteEndArray();
    }
}
