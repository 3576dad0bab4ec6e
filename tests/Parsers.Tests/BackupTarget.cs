using System.Formats.Tar;
using System.IO.Compression;
using Cloud.Deployment.Folders;
using Cloud.Execution.Tests.State;
using Cloud.Storage;

namespace Cloud.Parsers.Tests;

internal sealed class BackupTarget : Target
{
    private const string Name = "keys.json";

    private readonly TemporaryFolder _folder = new();

    public override void Dispose()
    {
        _folder.Dispose();
        base.Dispose();
    }

    internal override IEnumerable<byte[]> Seeds()
    {
        string source = Directory.CreateDirectory(Path.Combine(_folder.Path, "rollup")).FullName;
        File.WriteAllText(Path.Combine(source, Name), "{}");
        using MemoryStream tar = new(), zip = new(), gzip = new();
        TarFile.CreateFromDirectory(source, tar, includeBaseDirectory: true);
        ZipFile.CreateFromDirectory(source, zip);
        using (GZipStream packer = new(gzip, CompressionLevel.Fastest))
        {
            tar.WriteTo(packer);
        }

        return [tar.ToArray(), zip.ToArray(), gzip.ToArray()];
    }

    internal override bool Accepts(byte[] input)
    {
        string file = Path.Combine(_folder.Path, "backup");
        File.WriteAllBytes(file, input);
        try
        {
            return BackupArchive.Read(file, null, [Name]).ContainsKey(Name);
        }
        catch (StorageException)
        {
            return false;
        }
    }
}
