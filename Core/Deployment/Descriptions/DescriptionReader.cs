using System.Globalization;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Inputs;
using static System.FormattableString;

namespace Cloud.Deployment.Descriptions;

/// <summary>Reads the JSON of a file or a request. It goes token by token, so that a fault has its line.</summary>
internal sealed class DescriptionReader
{
    private readonly byte[] _json;
    private readonly Dictionary<string, long> _places = [];
    private RollupDescription _read = RollupDescription.Empty;
    private RollupField? _field;

    private DescriptionReader(string json) => _json = Encoding.UTF8.GetBytes(json.ReplaceLineEndings("\n"));

    /// <exception cref="DescriptionException">The first fault.</exception>
    internal static RollupDescription Read(string json) => new DescriptionReader(json).ReadAll();

    /// <summary>Letter case and separators do not count: <c>max-gas</c> is <c>maxGas</c>.</summary>
    private static bool IsSame(string key, string name) => string.Concat(key.Trim().Split('-', '_'))
        .Equals(name, StringComparison.OrdinalIgnoreCase);

    private RollupDescription ReadAll()
    {
        JsonDocumentOptions syntax = RollupDescription.Syntax;
        Utf8JsonReader reader = new(_json, new JsonReaderOptions
        {
            CommentHandling = syntax.CommentHandling,
            AllowTrailingCommas = syntax.AllowTrailingCommas,
            MaxDepth = syntax.MaxDepth,
        });
        try
        {
            if (_json.AsSpan().Trim(" \t\n"u8).IsEmpty || !reader.Read()
                || reader.TokenType != JsonTokenType.StartObject)
            {
                throw At(reader.TokenStartIndex, "body", "The JSON is malformed: a plan is one object, in { and }.");
            }

            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                ReadField(ref reader);
            }

            // This throws for anything after the object.
            _ = reader.Read();
            return _read;
        }
        catch (JsonException malformed)
        {
            throw Malformed((malformed.LineNumber ?? 0) + 1, malformed.Message.Split(" LineNumber:")[0]);
        }
        catch (InvalidOperationException noUnicode)
        {
            throw Malformed(LineAt(reader.TokenStartIndex), noUnicode.Message);
        }
    }

    private void ReadField(ref Utf8JsonReader reader)
    {
        (string key, long place) = (reader.GetString()!, reader.TokenStartIndex);
        if (IsSame(key, "$schema"))
        {
            reader.Skip();
            return;
        }

        RollupField field = _field = RollupFields.All.FirstOrDefault(one => IsSame(key, one.Name))
            ?? throw Unknown(key, place);
        if (!_places.TryAdd(field.Name, place))
        {
            long first = LineAt(_places[field.Name]);
            throw At(place, field.Name, Invariant($"{field.Name} is given twice, first in line {first}. Keep one."));
        }

        if (!reader.Read() || reader.TokenType == JsonTokenType.Null)
        {
            return;
        }

        bool isList = reader.TokenType == JsonTokenType.StartArray;
        bool isNested = isList || reader.TokenType == JsonTokenType.StartObject;
        if (field.Form != FieldForm.Document && (field.IsList ? !isList : isNested))
        {
            throw At(place, field.Name, $"{field.Name} is {field.Rule}.");
        }

        List<(string Text, long Place)> items = field.IsList ? [] : [ReadValue(ref reader, field)];
        while (field.IsList && reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            items.Add(ReadValue(ref reader, field));
        }

        try
        {
            _read = _read.With(field.Name, [.. items.Select(static item => item.Text)]);
        }
        catch (DescriptionException broken)
        {
            throw At(items[broken.Item].Place, broken.Field, broken.Message);
        }
    }

    private (string Text, long Place) ReadValue(ref Utf8JsonReader reader, RollupField field)
    {
        int start = (int)reader.TokenStartIndex;
        if (reader.TokenType == JsonTokenType.String && field.Form != FieldForm.Document)
        {
            return (reader.GetString()!, start);
        }

        // Programs write a small amount as 1e-7.
        if (reader.TokenType == JsonTokenType.Number && reader.ValueSpan.ContainsAny("eE"u8)
            && reader.TryGetDecimal(out decimal number) && number != 0)
        {
            return (number.ToString(CultureInfo.InvariantCulture), start);
        }

        reader.Skip();
        return (Encoding.UTF8.GetString(_json.AsSpan(start..(int)reader.BytesConsumed)), start);
    }

    private DescriptionException Unknown(string key, long place)
    {
        string[] names = [.. RollupFields.All.Select(static field => field.Name)];
        string? meant = RollupFields.All.FirstOrDefault(one => IsSame(key, one.Option.Replace("-", null)))?.Name
            ?? (key.Length <= 64 ? Spelling.Nearest(key, names) : null);
        string hint = meant is null ? $"The fields are {string.Join(", ", names)}." : $"Did you mean {meant}?";
        return At(place, "body", $"{DescriptionException.Quote(key)} is no field. {hint}");
    }

    /// <summary>The parser's words do not help with <c>1,000</c> or <c>8 ETH</c>. The rule of that line does.</summary>
    private DescriptionException Malformed(long line, string cause)
    {
        string text = Encoding.UTF8.GetString(_json).Split('\n').ElementAtOrDefault((int)line - 1) ?? "";
        string rule = _field is not null && LineAt(_places[_field.Name]) == line
            ? $" {_field.Name} is {_field.Rule}."
            : "";
        return new("body", $"The JSON is malformed at {DescriptionException.Quote(text.Trim())}.{rule} {cause}")
        {
            Line = line,
        };
    }

    private DescriptionException At(long place, string field, string message) =>
        new(field, message) { Line = LineAt(place) };

    private long LineAt(long place) => _json.AsSpan(0, (int)place).Count((byte)'\n') + 1;
}
