using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Descriptions;

/// <summary>One choice about a new rollup: a key of its file, a field of a host's request, and an option.</summary>
/// <param name="Name">The key.</param>
/// <param name="Form">Its kind of value.</param>
/// <param name="Help">For the help and the schema.</param>
internal sealed record RollupField(string Name, FieldForm Form, string Help)
{
    internal string Option { get; init; } = $"--{JsonNamingPolicy.KebabCaseLower.ConvertName(Name)}";

    /// <summary>Whether it is a list of addresses, and its option can be repeated.</summary>
    internal bool IsList { get; init; }

    /// <summary>The commands that have its option.</summary>
    internal FieldUse Use { get; init; } = FieldUse.Init | FieldUse.Deploy | FieldUse.Create;

    /// <summary>Puts its value into a plan; null if it is no part of the plan.</summary>
    internal Func<RollupPlan, object, RollupPlan>? Apply { get; init; }

    internal string Rule => IsList ? "a list of addresses, such as [\"0x...\"]" : Form.Rule;

    internal JsonObject ToSchema()
    {
        JsonObject value = Form.Limits.DeepClone().AsObject();
        value.Insert(0, "type", Form.JsonType);
        JsonObject schema = IsList ? new() { ["type"] = "array", ["items"] = value } : value;
        schema["description"] = Help;
        return schema;
    }
}

/// <summary>The commands that describe a new rollup.</summary>
[Flags]
internal enum FieldUse
{
    None = 0,

    /// <summary><c>cloud init</c>, which writes the file for the operator's own machines.</summary>
    Init = 1,

    Deploy = 2,

    /// <summary><c>cloud rollup create</c>, which sends it to a host.</summary>
    Create = 4,
}
