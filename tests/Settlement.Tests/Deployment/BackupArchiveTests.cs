using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class BackupArchiveTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("", 1)]
    [InlineData("", 0)]
    [InlineData("", 2)]
    [InlineData("./", 1)]
    [InlineData("home/me/backup/", 1)]
    public void A_tar_file_is_read_in_any_folder_with_or_without_gzip(string folder, int gzipLayers)
    {
        byte[] archive = Tar($"{folder}._keys", $"{folder}keys", $"{folder}rollup", $"{folder}extra", "other/keys");
        for (int i = 0; i < gzipLayers; i++)
        {
            archive = Gzip(archive);
        }

        Assert.Equal([$"{folder}extra", $"{folder}keys", $"{folder}rollup"], Read(archive));
    }

    [Fact]
    public void A_zip_file_from_Windows_is_read()
    {
        using MemoryStream archive = new();
        using (ZipArchive zip = new(archive, ZipArchiveMode.Create))
        {
            foreach (string name in (string[])[@"backup\keys", @"backup\rollup"])
            {
                using Stream entry = zip.CreateEntry(name).Open();
                entry.Write(Encoding.UTF8.GetBytes(name));
            }
        }

        Assert.Equal([@"backup\keys", @"backup\rollup"], Read(archive.ToArray()));
    }

    [Fact]
    public void An_archive_with_two_rollups_or_with_half_of_one_is_refused()
    {
        Assert.Contains(
            "2 rollups", RefusalOf(Tar("a/keys", "a/rollup", "b/keys", "b/rollup")), StringComparison.Ordinal);
        Assert.Equal("The backup has no rollup.", RefusalOf(Tar("a/keys", "b/rollup")));
    }

    [Fact]
    public void A_damaged_or_oversized_archive_is_refused()
    {
        byte[] whole = Gzip(Tar("keys", "rollup"));
        byte[] wrongChecksum = [.. whole];
        wrongChecksum[^8] ^= 1;

        Assert.StartsWith("The backup ", RefusalOf(whole[..(whole.Length / 2)]), StringComparison.Ordinal);
        Assert.StartsWith("The backup cannot be read", RefusalOf(wrongChecksum), StringComparison.Ordinal);
        Assert.StartsWith("The backup ", RefusalOf([.. Enumerable.Repeat((byte)'x', 2000)]), StringComparison.Ordinal);
        Assert.Contains("more than 64 MiB", RefusalOf(Gzip(new byte[65 << 20])), StringComparison.Ordinal);
    }

    /// <summary>Each file holds its own path.</summary>
    private static byte[] Tar(params string[] paths)
    {
        using MemoryStream archive = new();
        using (TarWriter tar = new(archive, leaveOpen: true))
        {
            foreach (string path in paths)
            {
                using MemoryStream content = new(Encoding.UTF8.GetBytes(path));
                tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, path) { DataStream = content });
            }
        }

        return archive.ToArray();
    }

    private static byte[] Gzip(byte[] content)
    {
        using MemoryStream packed = new();
        using (GZipStream zip = new(packed, CompressionLevel.Fastest))
        {
            zip.Write(content);
        }

        return packed.ToArray();
    }

    private string[] Read(byte[] archive)
    {
        File.WriteAllBytes(_file, archive);
        Dictionary<string, byte[]> files = BackupArchive.Read(_file, null, ["keys", "rollup"], "extra");
        return [.. files.Values.Select(content => Encoding.UTF8.GetString(content)).Order(StringComparer.Ordinal)];
    }

    private string RefusalOf(byte[] archive) => Assert.Throws<StorageException>(() => Read(archive)).Rule;
}
