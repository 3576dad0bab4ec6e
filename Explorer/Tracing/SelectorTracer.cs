using System.Globalization;
using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;

namespace Cloud.Explorer.Tracing;

/// <summary>Counts the functions that are called, by their selector and the length of what follows it.</summary>
/// <param name="budget">What may be recorded.</param>
internal sealed class SelectorTracer(TraceBudget budget) : TraceRecorder
{
    private const int SelectorLength = 4;
    private const int EntryBytes = 32;

    private readonly Dictionary<(Address To, string Key), int> _counts = [];

    /// <inheritdoc/>
    public override void OnEnter(in CallInfo call)
    {
        budget.Look();
        if (call.Kind is CallKind.Create or CallKind.Create2 || call.Input.Length < SelectorLength)
        {
            return;
        }

        string key = string.Create(CultureInfo.InvariantCulture, $"0x{Convert.ToHexStringLower(call.Input[..SelectorLength])}-{call.Input.Length - SelectorLength}");
        if (!_counts.TryGetValue((call.To, key), out int count))
        {
            budget.Take(EntryBytes);
        }

        _counts[(call.To, key)] = count + 1;
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();

        // The input of a precompiled contract has no selector.
        foreach ((string key, int count) in _counts
            .Where(entry => !subject.Precompiles.Contains(entry.Key.To))
            .AggregateBy(entry => entry.Key.Key, 0, (sum, entry) => sum + entry.Value))
        {
            writer.WriteNumber(key, count);
        }

        writer.WriteEndObject();
    }
}
