using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Descriptions;

/// <summary>What somebody has chosen for a new rollup, in a file, in a request or with options.</summary>
/// <remarks>Each value has passed its field's rule. What is absent follows the defaults of whoever deploys.</remarks>
internal sealed class RollupDescription
{
    private static readonly JsonSerializerOptions ForPeople =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // As they were written, by the field's name. Only a list has more or fewer than one.
    private readonly ImmutableDictionary<string, string[]> _texts;

    private RollupDescription(ImmutableDictionary<string, string[]> texts) => _texts = texts;

    internal static RollupDescription Empty { get; } = new([]);

    /// <summary>JSON as people write it.</summary>
    internal static JsonDocumentOptions Syntax =>
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true, MaxDepth = 8 };

    /// <summary>The JSON Schema of a file.</summary>
    internal static string Schema
    {
        get
        {
            JsonObject properties = new() { ["$schema"] = new JsonObject { ["type"] = "string" } };
            RollupFields.All.ToList().ForEach(one => properties[one.Name] = one.ToSchema());
            return new JsonObject
            {
                ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
                ["title"] = "The plan of a Preconf Cloud rollup",
                ["type"] = "object",
                ["properties"] = properties,
                ["additionalProperties"] = false,
            }.ToJsonString(ForPeople) + "\n";
        }
    }

    /// <summary>The fields that have a value.</summary>
    internal IEnumerable<RollupField> Fields => RollupFields.All.Where(one => _texts.ContainsKey(one.Name));

    /// <summary>A field's value, of the type that its form reads; null if it is absent.</summary>
    internal object? this[string name]
    {
        get
        {
            RollupField field = RollupFields.Named(name);
            if (!_texts.TryGetValue(name, out string[]? texts))
            {
                return null;
            }

            return field.IsList
                ? texts.Select(text => (Address)field.Form.Read(text)!).ToImmutableArray()
                : field.Form.Read(texts[0]);
        }
    }

    internal string? Text(string name) => (string?)this[name];

    internal ImmutableArray<Address> Accounts(string name) => (ImmutableArray<Address>?)this[name] ?? [];

    /// <summary>The same with a field's value, or with the items of a list.</summary>
    /// <exception cref="DescriptionException">A text breaks the field's rule.</exception>
    internal RollupDescription With(string name, params string[] texts)
    {
        RollupField field = RollupFields.Named(name);
        foreach ((int index, string text) in texts.Index())
        {
            if (field.Form.FindBrokenRule(text) is { } rule)
            {
                throw DescriptionException.Broken(field.IsList ? $"{name}[{index}]" : name, rule, text, index);
            }
        }

        RollupDescription next = new(_texts.SetItem(name, texts));
        try
        {
            // Only a document has rules that its form does not know.
            _ = field.Form == FieldForm.Document ? field.Apply!(new RollupPlan(), next[name]!) : null;
            return next;
        }
        catch (Exception broken) when (broken is FormatException or InvalidOperationException)
        {
            throw new DescriptionException(name, broken.Message);
        }
    }

    /// <summary>The same with a value for a field that has none.</summary>
    internal RollupDescription WithDefault(string name, params string[] texts) =>
        _texts.ContainsKey(name) ? this : With(name, texts);

    /// <summary>The same without what the host decides: its machine, and how much ETH it gives to keys.</summary>
    internal RollupDescription ForHost() =>
        new(_texts.RemoveRange(["l1Block", "blobs", "domain", "port", "keyFunds", "proverFunds"]));

    /// <summary>The plan, which has not been checked as a whole.</summary>
    internal RollupPlan ApplyTo(RollupPlan defaults) =>
        Fields.Aggregate(defaults, (plan, field) => field.Apply?.Invoke(plan, this[field.Name]!) ?? plan);

    /// <summary>The plan for the operator's own machine, whose defaults follow from L1's block time.</summary>
    internal RollupPlan ToPlan() => ApplyTo(RollupPlan.On((TimeSpan?)this["l1Block"] ?? RollupPlan.EthereumSlot));

    internal JsonObject ToJson() => new(Fields.Select(field => KeyValuePair.Create(
        field.Name,
        field.IsList
            ? new JsonArray([.. _texts[field.Name].Select(field.Form.ToJson)])
            : field.Form.ToJson(_texts[field.Name][0]))));

    /// <summary>The text of a file.</summary>
    /// <param name="schema">Where editors find <see cref="Schema"/>.</param>
    internal string ToFile(string schema)
    {
        JsonObject json = ToJson();
        json.Insert(0, "$schema", schema);
        return json.ToJsonString(ForPeople) + "\n";
    }
}
