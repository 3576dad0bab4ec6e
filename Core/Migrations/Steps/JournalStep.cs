using Cloud.Replica.Blocks;
using Cloud.Storage;
using Cloud.Storage.Journals;

namespace Cloud.Migrations.Steps;

/// <summary>The journal's records of formats 1 to 4 are still valid, so each file only gets the new name.</summary>
internal sealed class JournalStep : IMigrationStep
{
    public string Name => "closing the journal to older releases";

    public IEnumerable<(string Path, long Bytes)> FindDue(string folder)
    {
        DirectoryInfo journal = new(ReplicaFolder.JournalOf(Path.Combine(folder, ReplicaFolder.Name)));
        return journal.Exists
            ? [.. journal.GetFiles("*.journal").Where(IsOld).Select(static file => (file.FullName, file.Length))]
            : [];
    }

    public void Run(string folder, string path, Action<double> progress)
    {
        using DirectoryLock held = DirectoryLock.Take(Path.GetDirectoryName(path)!);
        progress(0);
        byte[] file = File.ReadAllBytes(path);
        _ = JournalFormat.TryReadHeader(file, out _, out long first);
        JournalFormat.Header("preconf-node/3", first).CopyTo(file, 0);
        DurableFile.Write(path, file);
    }

    /// <summary>A damaged header is left to the node, which repairs the journal.</summary>
    private static bool IsOld(FileInfo file)
    {
        using FileStream stream = file.OpenRead();
        byte[] header = new byte[JournalFormat.HeaderLength];
        _ = stream.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);
        return JournalFormat.TryReadHeader(header, out string format, out _) && format == "preconf-node/2";
    }
}
