namespace Cloud.Harness;

/// <summary>An archive that can be away. It is in memory, since a node refuses one on its own file system.</summary>
internal sealed class MountedArchive : IDisposable
{
    private readonly string _root = $"/dev/shm/archive-{Guid.NewGuid():N}";

    internal MountedArchive() => Directory.CreateSymbolicLink(Address, Directory.CreateDirectory(Present).FullName);

    /// <summary>As <c>--blobs</c> takes it.</summary>
    internal string Address => Path.Combine(_root, "mount");

    private string Present => Path.Combine(_root, "present");

    private string Away => Path.Combine(_root, "away");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>While it is away, its address is a link to nothing, so that every use fails.</summary>
    internal void SetAway(bool isAway) => Directory.Move(isAway ? Present : Away, isAway ? Away : Present);
}
