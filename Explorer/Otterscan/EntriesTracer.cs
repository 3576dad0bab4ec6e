using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Explorer.Tracing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Otterscan;

/// <summary>Tells all calls of a transaction in order, each with its depth (ots_traceTransaction).</summary>
/// <param name="budget">What may be recorded.</param>
internal sealed class EntriesTracer(TraceBudget budget) : CallTreeRecorder(budget)
{
    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartArray();
        Write(writer, Root, 0);
        writer.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter writer, CallNode call, int depth)
    {
        writer.WriteStartObject();
        writer.WriteString("type"u8, CallTracer.TypeOf(call.Kind));
        writer.WriteNumber("depth"u8, depth);
        writer.WriteAddress("from"u8, call.From);
        writer.WriteAddress("to"u8, call.To);
        if (call.Kind is CallKind.StaticCall or CallKind.DelegateCall)
        {
            writer.WriteNull("value"u8);
        }
        else
        {
            writer.WriteQuantity("value"u8, call.Value);
        }

        writer.WriteHex("input"u8, call.Input.Span);
        writer.WriteHex("output"u8, call.Output.Span);
        writer.WriteEndObject();
        foreach (CallNode inner in call.Calls)
        {
            Write(writer, inner, depth + 1);
        }
    }
}
