using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Tells the tree of calls (go-ethereum's callTracer).</summary>
/// <param name="request">What is wanted.</param>
/// <param name="budget">What may be recorded.</param>
internal class CallTracer(TraceRequest request, TraceBudget budget) : CallTreeRecorder(budget, request.OnlyTopCall, request.WithLog)
{
    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        CompleteRoot(subject);
        Write(writer, Root);
    }

    /// <summary>Writes further fields into a call's open object.</summary>
    protected virtual void WriteMore(Utf8JsonWriter writer, CallNode call)
    {
    }

    private void Write(Utf8JsonWriter writer, CallNode call)
    {
        writer.WriteStartObject();
        writer.WriteAddress("from"u8, call.From);
        writer.WriteQuantity("gas"u8, (ulong)call.Gas);
        writer.WriteQuantity("gasUsed"u8, (ulong)call.GasUsed);
        if (!call.HasFailed || !call.IsCreation)
        {
            writer.WriteAddress("to"u8, call.To);
        }

        writer.WriteHex("input"u8, call.Input.Span);
        if (!call.Output.IsEmpty && call.Halt == HaltReason.None)
        {
            writer.WriteHex("output"u8, call.Output.Span);
        }

        if (call.HasFailed)
        {
            writer.WriteString("error"u8, call.IsReverted ? "execution reverted" : CallErrors.TextOf(call.Halt));
            if (call.IsReverted && CallErrors.ReasonOf(call.Output.Span) is { } reason)
            {
                writer.WriteString("revertReason"u8, reason);
            }
        }

        if (call.Calls.Count > 0)
        {
            writer.WriteStartArray("calls"u8);
            foreach (CallNode inner in call.Calls)
            {
                Write(writer, inner);
            }

            writer.WriteEndArray();
        }

        if (call.Logs.Count > 0)
        {
            WriteLogs(writer, call);
        }

        if (call.Kind != CallKind.StaticCall)
        {
            writer.WriteQuantity("value"u8, call.Value);
        }

        WriteMore(writer, call);
        writer.WriteString("type"u8, TypeOf(call.Kind));
        writer.WriteEndObject();
    }

    private static void WriteLogs(Utf8JsonWriter writer, CallNode call)
    {
        writer.WriteStartArray("logs"u8);
        foreach ((Log log, int index, int position) in call.Logs)
        {
            writer.WriteStartObject();
            writer.WriteAddress("address"u8, log.Address);
            writer.WriteStartArray("topics"u8);
            foreach (Hash256 topic in log.Topics)
            {
                writer.WriteHash(in topic);
            }

            writer.WriteEndArray();
            writer.WriteHex("data"u8, log.Data.Span);
            writer.WriteQuantity("index"u8, (ulong)index);
            writer.WriteQuantity("position"u8, (ulong)position);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    /// <summary>The name of a kind of call; null is a self-destruction.</summary>
    internal static ReadOnlySpan<byte> TypeOf(CallKind? kind) => kind switch
    {
        CallKind.Call => "CALL"u8,
        CallKind.CallCode => "CALLCODE"u8,
        CallKind.DelegateCall => "DELEGATECALL"u8,
        CallKind.StaticCall => "STATICCALL"u8,
        CallKind.Create => "CREATE"u8,
        CallKind.Create2 => "CREATE2"u8,
        _ => "SELFDESTRUCT"u8,
    };
}
