using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Explorer.Tracing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Otterscan;

/// <summary>Tells what moves wei or makes and destroys contracts inside a transaction (ots_getInternalOperations).</summary>
/// <param name="budget">What may be recorded.</param>
internal sealed class OperationsTracer(TraceBudget budget) : CallTreeRecorder(budget)
{
    /// <summary>The numbers of Otterscan's interface.</summary>
    private enum Operation
    {
        Transfer = 0,
        SelfDestruct = 1,
        Create = 2,
        Create2 = 3,
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartArray();
        WriteInner(writer, Root);
        writer.WriteEndArray();
    }

    private static void WriteInner(Utf8JsonWriter writer, CallNode parent)
    {
        if (parent.HasFailed)
        {
            // Nothing of it has happened.
            return;
        }

        foreach (CallNode call in parent.Calls)
        {
            Operation? type = call.Kind switch
            {
                null => Operation.SelfDestruct,
                CallKind.Create => Operation.Create,
                CallKind.Create2 => Operation.Create2,
                CallKind.Call when !call.Value.IsZero => Operation.Transfer,
                _ => null,
            };
            if (type is { } known && !call.HasFailed)
            {
                writer.WriteStartObject();
                writer.WriteNumber("type"u8, (int)known);
                writer.WriteAddress("from"u8, call.From);
                writer.WriteAddress("to"u8, call.To);
                writer.WriteQuantity("value"u8, call.Value);
                writer.WriteEndObject();
            }

            WriteInner(writer, call);
        }
    }
}
