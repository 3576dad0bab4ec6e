using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>The small files that a host keeps in a rollup's folder. They can hold secrets.</summary>
internal static class FleetFile
{
    private static readonly JsonSerializerOptions Json = new(StatusJson.Options)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Null where there is no such file.</summary>
    /// <exception cref="StorageException">It is damaged.</exception>
    internal static T? Load<T>(string folder, string name)
        where T : class
    {
        string file = Path.Combine(folder, name);
        try
        {
            return !File.Exists(file) ? null
                : JsonSerializer.Deserialize<T>(DurableFile.Read(file), Json) ?? throw new JsonException();
        }
        catch (Exception exception) when (exception is JsonException or FormatException or ArgumentException)
        {
            throw new StorageException(
                StorageFault.CorruptFile, file, "The file is damaged.", "Put the original file back.", exception);
        }
    }

    internal static void Save<T>(string folder, string name, T content) => DurableFile.Write(
        Path.Combine(folder, name), JsonSerializer.SerializeToUtf8Bytes(content, Json), isPrivate: true);
}
