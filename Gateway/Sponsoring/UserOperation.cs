using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.L1.Abi;

namespace Cloud.Gateway.Sponsoring;

/// <summary>A user operation of ERC-4337 without fees and paymaster, for EntryPoint 0.7 or 0.8.</summary>
internal sealed record UserOperation(
    Address EntryPoint, Address Sender, UInt256 Nonce, Bytes InitCode, Bytes CallData, Bytes Signature)
{
    private const uint HandleOps = 0x765e827f;
    private const uint GetUserOpHash = 0x22cdde4c;

    /// <summary>In place of a factory, it says that the account's code is delegated by EIP-7702.</summary>
    private static readonly Address Delegated = Address.Parse("0x7702000000000000000000000000000000000000");

    public ulong VerificationGas { get; init; }

    public ulong CallGas { get; init; }

    public UInt256 PreVerificationGas { get; init; }

    public Authorization? Authorization { get; init; }

    /// <summary>The contract that creates the account; null for none.</summary>
    public Address? Factory =>
        InitCode.Length >= Address.Length && new Address(InitCode.Span[..Address.Length]) is var named
        && named != Delegated ? named : (Address?)null;

    /// <summary>Reads the operation and the EntryPoint of a request. A fault goes into its parameters.</summary>
    public static UserOperation Read(RpcParameters parameters)
    {
        JsonElement json = parameters.Object(0);
        CallRequest.Reader reader = new(json);
        Bytes factory = reader.Bytes("factory"u8) ?? default;
        factory = factory.Span is [0x77, 0x02] ? Delegated.ToArray() : factory;
        byte[] initCode = [.. factory.Span, .. (reader.Bytes("factoryData"u8) ?? default).Span];
        UserOperation operation = new(
            parameters.Address(1), reader.Address("sender"u8) ?? default, reader.UInt256("nonce"u8) ?? default,
            factory.IsEmpty ? [] : initCode, reader.Bytes("callData"u8) ?? default,
            reader.Bytes("signature"u8) ?? default)
        {
            VerificationGas = reader.UInt64("verificationGasLimit"u8) ?? 0,
            CallGas = reader.UInt64("callGasLimit"u8) ?? 0,
            PreVerificationGas = reader.UInt256("preVerificationGas"u8) ?? default,
            Authorization = reader.Has("eip7702Auth"u8) ? ReadAuthorization(json.Field("eip7702Auth"u8), reader) : null,
        };
        bool pays = reader.Has("paymaster"u8) || reader.UInt256("maxFeePerGas"u8) is { IsZero: false }
            || reader.UInt256("maxPriorityFeePerGas"u8) is { IsZero: false };
        string? fault = reader.Fault ?? operation switch
        {
            _ when !reader.Has("sender"u8) || !reader.Has("nonce"u8) => "sender and nonce are required",
            _ when factory.Length is not (0 or Address.Length) => "factory: an address or 0x7702 is expected",
            _ when pays => "this bundler takes only sponsored operations: set maxFeePerGas and maxPriorityFeePerGas "
                + "to 0, and name no paymaster",
            _ => null,
        };
        if (fault is not null)
        {
            parameters.Refuse(0, fault);
        }

        return operation;
    }

    /// <summary>The operation of a transaction that this bundler has made; null for any other.</summary>
    public static UserOperation? Of(Transaction transaction, Address beneficiary)
    {
        // After the selector: the list's offset, the beneficiary, the list's length and the operation's offset.
        const int Start = sizeof(uint) + (4 * Hash256.Length);
        if (transaction.To is not { } to || transaction.Data.Length < Start)
        {
            return null;
        }

        AbiReader reader = new(transaction.Data.Span[Start..]);
        UserOperation head = new(to, reader.Address(), reader.UInt256(), reader.Bytes(), reader.Bytes(), default);
        (UInt256 limits, UInt256 before) = (reader.UInt256(), reader.UInt256());
        _ = (reader.UInt256(), reader.Bytes());
        UserOperation found = head with
        {
            Signature = reader.Bytes(),
            VerificationGas = limits.U2,
            CallGas = limits.U0,
            PreVerificationGas = before,
            Authorization = transaction.Authorizations is [var only] ? only : null,
        };
        return found.Handle(beneficiary).Data == transaction.Data ? found : null;
    }

    /// <summary>The transaction that runs it alone, without nonce, gas and fees.</summary>
    public TransactionFields Handle(Address beneficiary) => CallOf(
        HandleOps, new AbiTuple().AddArray(new AbiTuple().Add(Packed())).Add(beneficiary));

    /// <summary>The call that gives its hash. That depends on the EntryPoint, and on the account's delegate.</summary>
    public TransactionFields AskHash() => CallOf(GetUserOpHash, new AbiTuple().Add(Packed()));

    public void Write(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteAddress("sender"u8, Sender);
        writer.WriteQuantity("nonce"u8, Nonce);
        if (!InitCode.IsEmpty)
        {
            writer.WriteHex("factory"u8, InitCode.Span[..(Factory is null ? 2 : Address.Length)]);
            writer.WriteHex("factoryData"u8, InitCode.Span[Math.Min(Address.Length, InitCode.Length)..]);
        }

        writer.WriteHex("callData"u8, CallData.Span);
        writer.WriteQuantity("callGasLimit"u8, CallGas);
        writer.WriteQuantity("verificationGasLimit"u8, VerificationGas);
        writer.WriteQuantity("preVerificationGas"u8, PreVerificationGas);
        writer.WriteQuantity("maxFeePerGas"u8, 0);
        writer.WriteQuantity("maxPriorityFeePerGas"u8, 0);
        writer.WriteHex("signature"u8, Signature.Span);
        if (Authorization is { } given)
        {
            writer.WriteStartObject("eip7702Auth"u8);
            writer.WriteQuantity("chainId"u8, given.ChainId);
            writer.WriteAddress("address"u8, given.Address);
            writer.WriteQuantity("nonce"u8, given.Nonce);
            writer.WriteQuantity("yParity"u8, given.Signature.YParity);
            writer.WriteQuantity("r"u8, given.Signature.R);
            writer.WriteQuantity("s"u8, given.Signature.S);
            writer.WriteEndObject();
        }

        writer.WriteEndObject();
    }

    private static Authorization ReadAuthorization(JsonElement json, CallRequest.Reader outer)
    {
        CallRequest.Reader reader = new(json);
        Signature signature = new(Padded("r"u8), Padded("s"u8), Padded("yParity"u8).IsZero ? (byte)0 : (byte)1);
        Authorization read = new(
            reader.UInt256("chainId"u8) ?? default, reader.Address("address"u8) ?? default,
            reader.UInt64("nonce"u8) ?? 0, signature);
        outer.Fault ??= reader.Fault is { } fault ? $"eip7702Auth: {fault}" : null;
        return read;

        // Clients write these with leading zeros, which a quantity must not have.
        UInt256 Padded(ReadOnlySpan<byte> name)
        {
            if (RpcValues.TryReadSlot(json.Field(name), out UInt256 value) is { } wrong)
            {
                reader.Fault ??= $"{Encoding.UTF8.GetString(name)}: {wrong}";
            }

            return value;
        }
    }

    private AbiTuple Packed() => new AbiTuple()
        .Add(Sender).Add(Nonce).AddBytes(InitCode.Span).AddBytes(CallData.Span)
        .Add(new UInt256(CallGas, 0, VerificationGas, 0)).Add(PreVerificationGas).Add(UInt256.Zero)
        .AddBytes([]).AddBytes(Signature.Span);

    private TransactionFields CallOf(uint selector, AbiTuple arguments) => new()
    {
        Type = Authorization is null ? TransactionType.DynamicFee : TransactionType.SetCode,
        To = EntryPoint,
        Data = arguments.EncodeCall(AbiCall.Selector(selector).Span),
        Authorizations = Authorization is { } given ? [given] : [],
    };
}
