using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cloud.Replica.Snapshots;

/// <summary>Reads a time as other tools write it: also with a space for the T, or no colon in the offset.</summary>
/// <remarks>A time without an offset is UTC, so that all nodes read one file alike.</remarks>
internal sealed class TimestampConverter : JsonConverter<DateTimeOffset>
{
    private static readonly string[] Formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK"];

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        DateTimeOffset.TryParseExact(
            reader.GetString(),
            Formats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time)
            ? time
            : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);
}
