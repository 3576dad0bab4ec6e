using System.Text.Json;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Tracing;

/// <summary>The parts of a replay that a caller of the trace_ methods asks for, and their JSON.</summary>
/// <param name="Trace">Whether the calls are wanted.</param>
/// <param name="StateDiff">Whether the changes of the state are wanted.</param>
internal sealed record ReplayParts(bool Trace, bool StateDiff)
{
    /// <summary>What an argument must be.</summary>
    public const string Rule =
        "an array of trace and stateDiff is expected; vmTrace is not supported, use debug_traceTransaction";

    /// <summary>Reads a list of trace types; null if it breaks the <see cref="Rule"/>.</summary>
    public static ReplayParts? Read(JsonElement types)
    {
        string?[] names = types.ValueKind == JsonValueKind.Array
            ? [.. types.EnumerateArray().Select(RpcValues.Text)]
            : [null];
        return names.All(static name => name is "trace" or "stateDiff")
            ? new ReplayParts(names.Contains("trace"), names.Contains("stateDiff"))
            : null;
    }

    /// <summary>Reads an argument, and refuses the request if it breaks the rule.</summary>
    public static ReplayParts Read(RpcParameters parameters, int position)
    {
        ReplayParts? parts = Read(parameters.Raw(position));
        if (parts is null)
        {
            parameters.Refuse(position, Rule);
        }

        return parts ?? new ReplayParts(false, false);
    }

    /// <summary>Writes the result of one transaction or call.</summary>
    public void Write(Utf8JsonWriter writer, FlatCallTracer tracer, TraceSubject subject)
    {
        writer.WriteStartObject();
        writer.WriteHex("output"u8, tracer.Output.Span);
        writer.WritePropertyName("stateDiff"u8);
        if (StateDiff)
        {
            StateDiffJson.Write(writer, subject, [.. tracer.Creations().Select(static creation => creation.To)]);
        }
        else
        {
            writer.WriteNullValue();
        }

        writer.WriteStartArray("trace"u8);
        if (Trace)
        {
            tracer.WriteCalls(writer, subject, withPlace: false);
        }

        writer.WriteEndArray();
        writer.WriteNull("vmTrace"u8);
        if (subject.Block is { } block)
        {
            writer.WriteHash("transactionHash"u8, block.Transactions[subject.Index].Hash);
        }

        writer.WriteEndObject();
    }
}
