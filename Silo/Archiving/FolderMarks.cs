using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>The mark of a process that runs alone, in its data folder. The caller holds the folder's lock.</summary>
/// <param name="dataFolder">The data folder.</param>
/// <param name="hasSignatures">Whether the folder has its slashing protection, without which a mark is void.</param>
/// <param name="catchUp">Prepares a folder that is behind the archive. It must be durable, and bear a repeat.</param>
internal sealed class FolderMarks(string dataFolder, bool hasSignatures, Func<Task> catchUp) : ILeaseMarks
{
    private readonly FileIdentity _lock = FileIdentity.Of(Path.Combine(dataFolder, DirectoryLock.FileName));
    private LeaseMark _mark = hasSignatures ? Read(FileOf(dataFolder)) : new LeaseMark();

    public bool IsShared => false;

    /// <summary>The folder's lock in this run of the machine. Whoever had it before has therefore ended.</summary>
    public string Place => field ??= $"{DurableFile.Read("/proc/sys/kernel/random/boot_id").Trim()} {_lock}";

    public string Store => $"{_lock.Inode} {_lock.Created}";

    public Task<LeaseMark> ReadAsync() => Task.FromResult(_mark);

    public async Task<LeaseMark> BeginAsync(Lease lease, LeaseMark read, bool isBehind)
    {
        if (isBehind)
        {
            await catchUp().ConfigureAwait(false);
        }

        Write(LeaseMark.After(lease));
        return _mark;
    }

    /// <summary>The next renewal stores that.</summary>
    public Task ConfirmAsync() => Task.CompletedTask;

    public LeaseMark Advance()
    {
        try
        {
            Write(new LeaseMark { Term = _mark.Term, Count = _mark.Count + 1 });
        }
        catch (StorageException)
        {
            // A full disk has its own alarm.
        }

        return _mark;
    }

    /// <summary>Whether an archive knows the folder's installation. A backup has that fact too.</summary>
    /// <remarks>A first start that was killed may have written its mark, and not yet the archive's lease.</remarks>
    internal static bool HasUsedArchive(string dataFolder) =>
        File.Exists(FileOf(dataFolder)) && Read(FileOf(dataFolder)).Replaces != new Lease().Token;

    /// <summary>Stores that fact in a folder that has no mark of its own: a new one, or a silo's.</summary>
    internal static void NoteArchive(string dataFolder)
    {
        if (!File.Exists(FileOf(dataFolder)))
        {
            DurableFile.Write(FileOf(dataFolder), "{}"u8);
        }
    }

    private static string FileOf(string dataFolder) => Path.Combine(dataFolder, RollupBackup.ArchiveFile);

    private static LeaseMark Read(string file)
    {
        try
        {
            return (File.Exists(file) ? JsonSerializer.Deserialize<LeaseMark>(DurableFile.Read(file), LeaseMark.Json)
                : null) ?? new LeaseMark();
        }
        catch (JsonException)
        {
            // The folder then counts as an old copy.
            return new LeaseMark();
        }
    }

    private void Write(LeaseMark mark)
    {
        DurableFile.Write(FileOf(dataFolder), JsonSerializer.SerializeToUtf8Bytes(mark, LeaseMark.Json));
        _mark = mark;
    }
}
