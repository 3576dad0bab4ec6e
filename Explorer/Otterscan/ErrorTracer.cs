using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Explorer.Tracing;
using Cloud.Gateway.Eth;

namespace Cloud.Explorer.Otterscan;

/// <summary>Tells a transaction's reason to revert, as its contract encoded it (ots_getTransactionError).</summary>
/// <param name="budget">What may be recorded.</param>
internal sealed class ErrorTracer(TraceBudget budget) : CallTreeRecorder(budget, onlyTop: true)
{
    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject) => writer.WriteHex(Root is { IsReverted: true } root ? root.Output.Span : default);
}
