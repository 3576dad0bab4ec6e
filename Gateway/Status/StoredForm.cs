using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Gateway.Status;

/// <summary>Compresses the stored records of statuses, and gives the JSON options for those of slots.</summary>
/// <remarks>
/// A slot's record is the JSON of its settable properties. So the name of such a property is part of the stored format,
/// also in the types that it refers to.
/// </remarks>
internal static class StoredForm
{
    /// <summary>Those of the API, but times keep their ticks, from which durations are computed.</summary>
    public static JsonSerializerOptions Options { get; } = Make();

    public static byte[] Compress(byte[] plain)
    {
        using MemoryStream packed = new();
        using (BrotliStream stream = new(packed, CompressionLevel.Fastest))
        {
            stream.Write(plain);
        }

        return packed.ToArray();
    }

    public static byte[] Expand(byte[] packed)
    {
        using MemoryStream plain = new();
        using BrotliStream stream = new(new MemoryStream(packed), CompressionMode.Decompress);
        stream.CopyTo(plain);
        return plain.ToArray();
    }

    /// <summary>A message that this store has encoded.</summary>
    public static T Require<T>(Decoded<T> decoded) => decoded is Decoded<T>.Ok ok
        ? ok.Value
        : throw new InvalidDataException($"A stored {typeof(T).Name} cannot be decoded: {decoded}");

    private static JsonSerializerOptions Make()
    {
        JsonSerializerOptions options = new(StatusJson.Options)
        {
            IgnoreReadOnlyProperties = true,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        };
        options.Converters.Remove(options.Converters.OfType<JsonConverter<DateTimeOffset>>().Single());
        options.Converters.Add(new MessageConverter<CheckpointHeader>(one => one.Encode(), CheckpointHeader.Decode));
        options.Converters.Add(new MessageConverter<ChunkCertificate>(one => one.Encode(), ChunkCertificate.Decode));
        options.Converters.Add(new MessageConverter<LockCertificate>(one => one.Encode(), LockCertificate.Decode));
        options.Converters.Add(new MessageConverter<ViewCertificate>(one => one.Encode(), ViewCertificate.Decode));
        options.Converters.Add(
            new MessageConverter<FlashblockCertificate>(one => one.Encode(), FlashblockCertificate.Decode));
        return options;
    }

    private sealed class MessageConverter<T>(Func<T, byte[]> encode, Func<ReadOnlySpan<byte>, Decoded<T>> decode)
        : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Require(decode(reader.GetBytesFromBase64()));

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(encode(value));
    }
}
