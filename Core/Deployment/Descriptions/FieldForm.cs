using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Time;
using static System.FormattableString;

namespace Cloud.Deployment.Descriptions;

/// <summary>A kind of value, which people write in the same way in a file, a request and an option.</summary>
/// <param name="JsonType">Its type in JSON Schema.</param>
/// <param name="Rule">What such a value is, to follow "NAME is".</param>
/// <param name="Read">Gives the value of a text; null where the text is none.</param>
internal sealed partial record FieldForm(string JsonType, string Rule, Func<string, object?> Read)
{
    internal static FieldForm Text { get; } = new("string", "a text", static text => text);

    internal static FieldForm Flag { get; } =
        new("boolean", "true or false", static text => bool.TryParse(text, out bool flag) ? flag : null);

    internal static FieldForm Ether { get; } = new(
        "number",
        Invariant($"an amount of ETH such as 7.5, without a unit and with at most {EtherAmount.Decimals} decimals"),
        static text => EtherAmount.TryParse(text.Trim(), out UInt256 wei) ? (object)wei : null);

    internal static FieldForm Account { get; } = new(
        "string",
        "an address: 0x and 40 hex digits, not all zero",
        static text => TypedAddress.Read(text.Trim(), out Address address) is null && !address.IsZero
            ? (object)address
            : null)
    {
        Limits = new() { ["pattern"] = "^0x[0-9a-fA-F]{40}$" },
    };

    internal static FieldForm Duration { get; } = new(
        "string",
        "a duration such as 12s or 2m, above zero and of at most 365d",
        static text => Durations.TryParse(text, out TimeSpan duration) ? InMilliseconds(duration) : null);

    internal static FieldForm DurationFromZero { get; } = new(
        "string",
        "a duration such as 1h, or 0",
        static text => Durations.Parse(text) is { } duration ? InMilliseconds(duration) : null);

    /// <summary>It goes into other programs' configuration, so it has no character with a meaning there.</summary>
    internal static FieldForm HostName { get; } = new(
        "string",
        "a host name such as rpc.example.org, without https://",
        static text => HostNameForm().IsMatch(text.Trim()) ? text.Trim().ToLowerInvariant() : null);

    /// <summary>JSON text that its field checks.</summary>
    internal static FieldForm Document { get; } =
        new("object", "a JSON object that has no key twice", static text => ReadDocument(text));

    /// <summary>Further keywords of its schema.</summary>
    internal JsonObject Limits { get; private init; } = [];

    /// <summary>A whole number, in decimal or, as wallets show a chain id, in hex.</summary>
    internal static FieldForm Number(long least, long most) => new(
        "integer",
        most == long.MaxValue ? Invariant($"a number from {least}") : Invariant($"a number from {least} to {most}"),
        text => ReadNumber(text.Trim()) is { } number && number >= least && number <= most ? number : null)
    {
        Limits = most == long.MaxValue
            ? new() { ["minimum"] = least }
            : new() { ["minimum"] = least, ["maximum"] = most },
    };

    internal static FieldForm Choice<T>(params string[] names)
        where T : struct, Enum => new(
        "string",
        $"{string.Join(", ", names[..^1])} or {names[^1]}",
        text => names.Contains(text.Trim(), StringComparer.OrdinalIgnoreCase) ? Enum.Parse<T>(text, true) : null)
        {
            Limits = new() { ["enum"] = new JsonArray([.. names.Select(static name => (JsonNode)name)]) },
        };

    /// <summary>The rule that a text breaks; null for none.</summary>
    internal string? FindBrokenRule(string text) => Read(text) switch
    {
        not null => null,
        _ when this == Account && TypedAddress.HasWrongChecksum(text.Trim()) => TypedAddress.WrongChecksum,
        _ => Rule,
    };

    /// <summary>A text that breaks no rule, as its schema has it.</summary>
    internal JsonNode? ToJson(string text) => Read(text) switch
    {
        long number => number,
        bool flag => flag,
        UInt256 wei => JsonNode.Parse(EtherAmount.Text(wei).Split(' ')[0]),
        JsonElement document => JsonSerializer.SerializeToNode(document),
        Enum choice => $"{choice}".ToLowerInvariant(),
        string read => read,
        _ => text.Trim(),
    };

    private static long? ReadNumber(string text)
    {
        bool isHex = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        NumberStyles style = isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        return long.TryParse(isHex ? text[2..] : text, style, CultureInfo.InvariantCulture, out long number)
            ? number
            : null;
    }

    /// <summary>The genesis file has whole milliseconds.</summary>
    private static TimeSpan InMilliseconds(TimeSpan duration) =>
        TimeSpan.FromMilliseconds((long)Math.Round(duration.TotalMilliseconds));

    private static JsonElement? ReadDocument(string text)
    {
        try
        {
            return JsonElement.Parse(text, RollupDescription.Syntax with { AllowDuplicateProperties = false });
        }
        catch (JsonException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9.-]{0,252}(:[0-9]{1,5})?\z")]
    private static partial Regex HostNameForm();
}
