using System.Text.Json;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>The parts of a replay that a caller of the trace_ methods asks for.</summary>
/// <param name="Trace">Whether the calls are wanted.</param>
/// <param name="StateDiff">Whether the changes of the state are wanted.</param>
/// <param name="VmTrace">Whether the instructions are wanted.</param>
internal sealed record ReplayParts(bool Trace, bool StateDiff, bool VmTrace)
{
    /// <summary>What an argument must be.</summary>
    public const string Rule = "an array of trace, stateDiff and vmTrace is expected";

    /// <summary>Whether the instructions come with their code. As in reth, a block's replays have none.</summary>
    public bool HasCode { get; init; } = true;

    /// <summary>Reads a list of trace types; null if it breaks the <see cref="Rule"/>.</summary>
    public static ReplayParts? Read(JsonElement types)
    {
        string?[] names = types.ValueKind == JsonValueKind.Array
            ? [.. types.EnumerateArray().Select(RpcValues.Text)]
            : [null];
        return names.All(static name => name is "trace" or "stateDiff" or "vmTrace")
            ? new ReplayParts(names.Contains("trace"), names.Contains("stateDiff"), names.Contains("vmTrace"))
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

        return parts ?? new ReplayParts(false, false, false);
    }
}
