using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>The argument of trace_filter. It counts the calls that it accepts, so it serves one request.</summary>
internal sealed class TraceFilter
{
    private readonly HashSet<Address> _senders = [];
    private readonly HashSet<Address> _receivers = [];
    private bool _isUnion;
    private ulong _skip;
    private ulong _count = ulong.MaxValue;

    /// <summary>The first block; null if none is named.</summary>
    public BlockReference? From { get; private set; }

    /// <summary>The last block.</summary>
    public BlockReference To { get; private set; } = BlockReference.Latest;

    /// <summary>Whether it has accepted as many calls as were asked for.</summary>
    public bool IsFull => _count == 0;

    /// <summary>Reads the filter object.</summary>
    /// <param name="element">The object.</param>
    /// <param name="maxAddresses">Most addresses in each list.</param>
    /// <returns>What is wrong, or null.</returns>
    public string? Read(JsonElement element, int maxAddresses)
    {
        JsonElement mode = element.Field("mode"u8);
        _isUnion = RpcValues.Text(mode) == "union";
        if (mode.ValueKind != JsonValueKind.Undefined && !_isUnion && RpcValues.Text(mode) != "intersection")
        {
            return "mode: union or intersection is expected";
        }

        return JsonFields.UnknownIn(
                element, "fromBlock", "toBlock", "fromAddress", "toAddress", "mode", "after", "count")
            ?? ReadBlock(element.Field("fromBlock"u8), "fromBlock", block => From = block)
            ?? ReadBlock(element.Field("toBlock"u8), "toBlock", block => To = block)
            ?? ReadAddresses(element.Field("fromAddress"u8), "fromAddress", maxAddresses, _senders)
            ?? ReadAddresses(element.Field("toAddress"u8), "toAddress", maxAddresses, _receivers)
            ?? ReadNumber(element.Field("after"u8), "after", ref _skip)
            ?? ReadNumber(element.Field("count"u8), "count", ref _count);
    }

    /// <summary>Whether the next call of the chain belongs into the answer.</summary>
    public bool Accept(CallNode call)
    {
        bool isFrom = _senders.Contains(call.From);
        bool isTo = _receivers.Contains(call.To) && !(call.IsCreation && call.Halt != HaltReason.None);
        bool matches = ((isFrom || _senders.Count == 0) && (isTo || _receivers.Count == 0))
            || (_isUnion && (isFrom || isTo));
        if (!matches || IsFull)
        {
            return false;
        }

        if (_skip > 0)
        {
            _skip--;
            return false;
        }

        _count--;
        return true;
    }

    private static string? ReadBlock(JsonElement element, string name, Action<BlockReference> set)
    {
        if (element.ValueKind == JsonValueKind.Undefined)
        {
            return null;
        }

        if (RpcValues.TryReadBlock(element, out BlockReference block) is { } fault)
        {
            return $"{name}: {fault}";
        }

        set(block);
        return null;
    }

    private static string? ReadAddresses(JsonElement element, string name, int most, HashSet<Address> addresses)
    {
        if (element.ValueKind == JsonValueKind.Undefined)
        {
            return null;
        }

        if (element.ValueKind != JsonValueKind.Array || element.GetArrayLength() > most)
        {
            return $"{name}: an array of at most {most} addresses is expected";
        }

        foreach (JsonElement item in element.EnumerateArray())
        {
            if (RpcValues.TryReadAddress(item, out Address address) is { } fault)
            {
                return $"{name}: {fault}";
            }

            addresses.Add(address);
        }

        return null;
    }

    /// <summary>Reads a JSON number or a quantity, if the element is there. Returns what is wrong, or null.</summary>
    internal static string? ReadNumber(JsonElement element, string name, ref ulong value) =>
        element.ValueKind == JsonValueKind.Undefined
        || (element.ValueKind == JsonValueKind.Number && element.TryGetUInt64(out value))
        || RpcValues.TryReadUInt64(element, out value) is null
            ? null
            : $"{name}: a number from 0 on is expected";
}
