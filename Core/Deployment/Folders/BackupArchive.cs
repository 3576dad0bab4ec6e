using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Cloud.Storage;

namespace Cloud.Deployment.Folders;

/// <summary>
/// Reads a backup, also after other tools have touched it: browsers remove the gzip layer or add one, and an archive
/// that was packed again is often a zip file and has its files in a folder.
/// </summary>
internal static class BackupArchive
{
    private const string Remedy = "Name a file that cloud backup has written, as tar.gz, tar or zip.";

    /// <summary>In bytes, of the archive and of what it unpacks to. A backup has some kilobytes.</summary>
    internal const int MaxLength = 64 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private static ReadOnlySpan<byte> SealedMagic => "{\"keystore\":"u8;

    private static ReadOnlySpan<byte> GzipMagic => [0x1f, 0x8b];

    private static ReadOnlySpan<byte> ZipMagic => [0x50, 0x4b, 0x03, 0x04];

    /// <summary>Encrypts a backup as a whole. The readers below take the result with its password.</summary>
    public static byte[] Seal(byte[] backup, PasswordSeal seal) =>
        JsonSerializer.SerializeToUtf8Bytes(seal.Seal(backup), Json);

    /// <summary>Whether a backup is encrypted as a whole.</summary>
    public static bool IsSealed(ReadOnlySpan<byte> backup) => backup.StartsWith(SealedMagic);

    /// <summary>Reads the files of the one folder in the archive that has all required ones.</summary>
    /// <param name="file">A tar file, with or without gzip, or a zip file.</param>
    /// <param name="password">Opens one that is encrypted; null for none.</param>
    /// <param name="required">Names of files that a backup must have.</param>
    /// <param name="optional">Names of files that it may have.</param>
    /// <returns>Contents by name.</returns>
    /// <exception cref="StorageException">The file is damaged, or holds no backup or several.</exception>
    public static Dictionary<string, byte[]> Read(
        string file, string? password, string[] required, params string[] optional) =>
        Read(file, () => File.OpenRead(file), new PasswordSeal(password ?? ""), required, optional);

    /// <summary>The same for an archive that is not in its file yet.</summary>
    public static Dictionary<string, byte[]> Read(
        string file, Func<Stream> open, PasswordSeal seal, string[] required, string[] optional)
    {
        Dictionary<string, Dictionary<string, byte[]>> folders = [];
        long total = 0;
        try
        {
            using Stream packed = open();
            ReadLayer(packed, layers: 3, Open, Add);
        }
        catch (Exception exception) when (exception is (IOException and not StorageException) or InvalidDataException
            or FormatException or UnauthorizedAccessException or NotSupportedException or OverflowException
            or JsonException)
        {
            throw new StorageException(
                StorageFault.CorruptFile, file, $"The backup cannot be read: {exception.Message}", Remedy, exception);
        }

        string[] complete = [.. folders.Keys.Where(folder => required.All(folders[folder].ContainsKey))];
        if (complete is [var only])
        {
            return folders[only];
        }

        Dictionary<string, byte[]> fullest = folders.Values.MaxBy(files => files.Count) ?? [];
        throw complete.Length == 0
            ? new StorageException(
                StorageFault.CorruptFile, file, $"The backup has no {required.Except(fullest.Keys).First()}.", Remedy)
            : new StorageException(
                StorageFault.CorruptFile,
                file,
                $"The archive holds {complete.Length} rollups, such as in '{complete[0]}/' and '{complete[1]}/'.",
                "Pack the files of one rollup alone.");

        byte[] Open(PasswordSeal.Box box) => seal.Open(box, file, "The backup");

        void Add(string path, long length, Stream content)
        {
            string[] parts = [.. path.Split('/', '\\').Where(part => part is not ("" or "."))];
            if (parts is not [.. var parents, var name] || !(required.Contains(name) || optional.Contains(name)))
            {
                return;
            }

            if (length is < 0 or > MaxLength || (total += length) > MaxLength)
            {
                throw TooLong();
            }

            byte[] bytes = new byte[length];
            content.ReadExactly(bytes);
            string folder = string.Join('/', parents);
            folders.TryAdd(folder, []);
            folders[folder][name] = bytes;
        }
    }

    private static void ReadLayer(
        Stream stream, int layers, Func<PasswordSeal.Box, byte[]> open, Action<string, long, Stream> add)
    {
        // The copy can seek, which a pipe and a gzip stream cannot, and reading to the end verifies gzip's checksum.
        using MemoryStream copy = new();
        byte[] buffer = new byte[1 << 16];
        for (int count; (count = stream.Read(buffer)) > 0;)
        {
            copy.Write(buffer, 0, copy.Length + count <= MaxLength ? count : throw TooLong());
        }

        copy.Position = 0;
        ReadOnlySpan<byte> content = copy.GetBuffer().AsSpan(0, (int)copy.Length);
        if (content.StartsWith(SealedMagic) && layers > 0)
        {
            using MemoryStream inner = new(open(JsonSerializer.Deserialize<PasswordSeal.Box>(content, Json)!));
            ReadLayer(inner, layers - 1, open, add);
        }
        else if (content.StartsWith(GzipMagic) && layers > 0)
        {
            using GZipStream inner = new(copy, CompressionMode.Decompress);
            ReadLayer(inner, layers - 1, open, add);
        }
        else if (content.StartsWith(ZipMagic))
        {
            using ZipArchive zip = new(copy);
            foreach (ZipArchiveEntry entry in zip.Entries)
            {
                using Stream data = entry.Open();
                add(entry.FullName, entry.Length, data);
            }
        }
        else
        {
            using TarReader tar = new(copy);
            while (tar.GetNextEntry() is { } entry)
            {
                if (entry.DataStream is { } data)
                {
                    add(entry.Name, entry.Length, data);
                }
            }
        }
    }

    private static InvalidDataException TooLong() =>
        new($"It unpacks to more than {MaxLength >> 20} MiB; a backup holds only the keys and the deployment.");
}
