using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>A new data folder under a name that no start looks at, so that it appears whole or not at all.</summary>
/// <remarks>A host has one at a time. Nothing is paid to its keys before it is moved.</remarks>
internal sealed class FolderDraft : IDisposable
{
    internal FolderDraft(string root, int validators, string? password)
    {
        Folder = Path.Combine(root, ".draft");
        Dispose();
        Directory.CreateDirectory(Folder);
        Keys = RollupKeys.LoadOrCreate(Path.Combine(Folder, RollupKeys.FileName), validators, password);
    }

    internal string Folder { get; }

    internal RollupKeys Keys { get; }

    /// <summary>Deletes it, unless it was moved.</summary>
    public void Dispose()
    {
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }

    /// <returns>The new folder.</returns>
    internal string MoveTo(string folder)
    {
        string parent = Directory.CreateDirectory(Path.GetDirectoryName(folder)!).FullName;
        Directory.Move(Folder, folder);
        DurableFolder.Flush(parent);
        DurableFolder.Flush(Path.GetDirectoryName(Folder)!);
        return folder;
    }
}
