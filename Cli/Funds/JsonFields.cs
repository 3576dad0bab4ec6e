using System.Text.Json;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Funds;

/// <summary>Reads fields of a server's answer, whatever shape the answer has.</summary>
internal static class JsonFields
{
    /// <summary>A field; undefined where there is none.</summary>
    public static JsonElement Field(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement field) ? field : default;

    /// <summary>A string; null where there is none.</summary>
    public static string? Text(this JsonElement json, string name) =>
        json.Field(name) is { ValueKind: JsonValueKind.String } field ? field.GetString() : null;

    /// <summary>Bytes in hex; empty where there are none.</summary>
    public static Bytes Data(this JsonElement json, string name) =>
        Hex.TryDecode(json.Text(name), out byte[] bytes) ? bytes : Bytes.Empty;
}
