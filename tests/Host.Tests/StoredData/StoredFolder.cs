using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.StoredData;

/// <summary>Data folders that released versions left, packed by tar and Brotli, each with what JSON-RPC answered from it.</summary>
internal static class StoredFolder
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, nameof(StoredData));

    /// <summary>Unpacks the folder of a format version.</summary>
    /// <param name="version">The format version, from 1.</param>
    /// <param name="into">An empty folder.</param>
    /// <returns>Where the data folder is now.</returns>
    internal static async Task<string> UnpackAsync(int version, string into)
    {
        await using FileStream packed = File.OpenRead(Path.Combine(Folder, $"version-{version}.tar.br"));
        await using BrotliStream tar = new(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, into, overwriteFiles: false);
        return Directory.GetDirectories(into).Single();
    }

    /// <summary>Lets the folder's own L1 switch to Amsterdam's headers three blocks after its next start.</summary>
    internal static void ScheduleAmsterdam(string data)
    {
        string l1 = Path.Combine(data, "l1");
        ulong height = L1HeightOf(data);
        File.WriteAllText(Path.Combine(l1, "habits.json"), JsonSerializer.Serialize(new L1Habits { Forks = [height + 3] }));
    }

    /// <summary>The newest block of the folder's own L1.</summary>
    internal static ulong L1HeightOf(string data) => Directory.GetFiles(Path.Combine(data, "l1"), "state*.json").Max(
        static file =>
        {
            using JsonDocument state = JsonDocument.Parse(File.ReadAllBytes(file));
            return state.RootElement.GetProperty("best_block_number").GetUInt64();
        });

    /// <summary>What must be read from it.</summary>
    internal static JsonElement ExpectedOf(int version)
    {
        using JsonDocument expected = JsonDocument.Parse(File.ReadAllText(Path.Combine(Folder, $"version-{version}.json")));
        return expected.RootElement.Clone();
    }
}
