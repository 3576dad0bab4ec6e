using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Tells the calls as a list, each with its place in the tree (go-ethereum's flatCallTracer; the format is Parity's).</summary>
/// <param name="request">What is wanted.</param>
/// <param name="budget">What may be recorded.</param>
internal sealed class FlatCallTracer(TraceRequest request, TraceBudget budget) : CallTreeRecorder(budget)
{
    /// <summary>What the transaction returned, or its reason to revert.</summary>
    public Bytes Output => Root.Output;

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartArray();
        WriteCalls(writer, subject, withPlace: true);
        writer.WriteEndArray();
    }

    /// <summary>Writes the calls into an open array.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="subject">What was traced.</param>
    /// <param name="withPlace">Whether each call names its block and transaction.</param>
    /// <param name="accept">Is asked about each call in order; null for all.</param>
    public void WriteCalls(
        Utf8JsonWriter writer, TraceSubject subject, bool withPlace, Func<CallNode, bool>? accept = null)
    {
        // For reth the first call is a call like the others, without the intrinsic gas and the refund.
        if (!request.IsReth)
        {
            CompleteRoot(subject);
        }

        List<int> place = [];
        Visit(Root);

        void Visit(CallNode call)
        {
            List<CallNode> calls = request.IncludePrecompiles
                ? call.Calls
                : call.Calls.FindAll(inner => !IsPrecompile(subject, inner));
            if (accept?.Invoke(call) ?? true)
            {
                Write(writer, withPlace ? subject : null, call, place, calls.Count);
            }

            for (int i = 0; i < calls.Count; i++)
            {
                place.Add(i);
                Visit(calls[i]);
                place.RemoveAt(place.Count - 1);
            }
        }
    }

    private static ReadOnlySpan<byte> CallTypeOf(CallKind? kind) => kind switch
    {
        CallKind.CallCode => "callcode"u8,
        CallKind.DelegateCall => "delegatecall"u8,
        CallKind.StaticCall => "staticcall"u8,
        _ => "call"u8,
    };

    private static string ParityText(CallNode call) => call.IsReverted ? "Reverted" : call.Halt switch
    {
        HaltReason.OutOfGas or HaltReason.CodeStoreOutOfGas or HaltReason.CodeTooLarge => "Out of gas",
        HaltReason.InvalidJump => "Bad jump destination",
        HaltReason.ReturnDataOutOfBounds => "Out of bounds",
        HaltReason.StackOverflow => "Out of stack",
        HaltReason.StackUnderflow => "Stack underflow",
        HaltReason.InvalidOpcode => "Bad instruction",
        HaltReason.PrecompileFailed => "Built-in failed",
        _ => CallErrors.TextOf(call.Halt),
    };

    private static string RethText(CallNode call) => call.Halt switch
    {
        HaltReason.StackUnderflow => "StackUnderflow",
        HaltReason.WriteProtection => "StateChangeDuringStaticCall",
        HaltReason.ReturnDataOutOfBounds => "OutOfOffset",
        HaltReason.InitCodeTooLarge => "CreateInitCodeSizeLimit",
        HaltReason.CodeTooLarge => "CreateContractSizeLimit",
        HaltReason.InvalidCode => "CreateContractStartingWithEF",
        HaltReason.AddressCollision => "CreateCollision",
        HaltReason.NonceOverflow => "NonceOverflow",
        HaltReason.InsufficientBalance => "Insufficient balance for transfer",
        _ => ParityText(call),
    };

    private string ErrorOf(CallNode call) => request.IsReth ? RethText(call)
        : request.ConvertParityErrors ? ParityText(call)
        : call.IsReverted ? "execution reverted"
        : CallErrors.TextOf(call.Halt);

    private void Write(Utf8JsonWriter writer, TraceSubject? subject, CallNode call, List<int> place, int subtraces)
    {
        writer.WriteStartObject();
        WriteAction(writer, call);
        if (subject is not null)
        {
            writer.WriteHashOrNull("blockHash"u8, subject.Block is { IsPending: false } block ? block.Hash : null);
            writer.WriteNumber("blockNumber"u8, subject.Block?.Number ?? 0);
            writer.WriteHashOrNull("transactionHash"u8, subject.Block?.Transactions[subject.Index].Hash);
            writer.WriteNumber("transactionPosition"u8, subject.Index);
        }

        if (call.HasFailed)
        {
            writer.WriteString("error"u8, ErrorOf(call));
        }

        // What reverted has its reason as output; what halted has nothing.
        if (call.Kind is not null && call.Halt == HaltReason.None)
        {
            WriteResult(writer, call);
        }
        else if (request.IsReth)
        {
            writer.WriteNull("result"u8);
        }

        writer.WriteNumber("subtraces"u8, subtraces);
        writer.WriteStartArray("traceAddress"u8);
        foreach (int index in place)
        {
            writer.WriteNumberValue(index);
        }

        writer.WriteEndArray();
        writer.WriteString("type"u8, call.Kind is null ? "suicide"u8 : call.IsCreation ? "create"u8 : "call"u8);
        writer.WriteEndObject();
    }

    /// <summary>Whether a call is left out as that of a precompile. reth keeps those that carry a value.</summary>
    private bool IsPrecompile(TraceSubject subject, CallNode call) => subject.Precompiles.Contains(call.To)
        && (request.IsReth ? call.Kind is not null && call.Value.IsZero : call.Kind is CallKind.Call or CallKind.StaticCall);

    private static void WriteAction(Utf8JsonWriter writer, CallNode call)
    {
        writer.WriteStartObject("action"u8);
        if (call.Kind is null)
        {
            writer.WriteAddress("address"u8, call.From);
            writer.WriteQuantity("balance"u8, call.Value);
            writer.WriteAddress("refundAddress"u8, call.To);
            writer.WriteEndObject();
            return;
        }

        writer.WriteAddress("from"u8, call.From);
        writer.WriteQuantity("gas"u8, (ulong)call.Gas);
        writer.WriteQuantity("value"u8, call.Kind == CallKind.StaticCall ? UInt256.Zero : call.Value);
        if (call.IsCreation)
        {
            writer.WriteHex("init"u8, call.Input.Span);
            writer.WriteString("creationMethod"u8, call.Kind == CallKind.Create2 ? "create2"u8 : "create"u8);
        }
        else
        {
            writer.WriteString("callType"u8, CallTypeOf(call.Kind));
            writer.WriteHex("input"u8, call.Input.Span);
            writer.WriteAddress("to"u8, call.To);
        }

        writer.WriteEndObject();
    }

    private void WriteResult(Utf8JsonWriter writer, CallNode call)
    {
        writer.WriteStartObject("result"u8);
        writer.WriteQuantity("gasUsed"u8, (ulong)call.GasUsed);
        if (!call.IsCreation)
        {
            writer.WriteHex("output"u8, call.Output.Span);
        }
        else
        {
            if (!call.IsReverted || request.IsReth)
            {
                writer.WriteAddress("address"u8, call.To);
            }

            writer.WriteHex("code"u8, call.Output.Span);
        }

        writer.WriteEndObject();
    }
}
