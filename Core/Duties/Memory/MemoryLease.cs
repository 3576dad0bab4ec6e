namespace Cloud.Duties.Memory;

/// <summary>The bytes of one buffer or queue of a client or a peer. Not thread-safe.</summary>
/// <remarks>
/// A short buffer is not counted, so an owner that has used up its share can still ask short questions and free it.
/// </remarks>
/// <param name="part">Where the owner's share is.</param>
/// <param name="owner">The client or peer.</param>
internal sealed class MemoryLease(MemoryShare part, string owner) : IDisposable
{
    /// <summary>Up to this many bytes are not counted.</summary>
    public const int Free = 16 << 10;

    private MemoryShare? _share;

    /// <summary>The owner's share in bytes, after <see cref="TryResize"/> has failed.</summary>
    public long Limit => _share!.OwnerLimit;

    /// <summary>Sets the buffer's size, unless it would grow beyond the owner's share.</summary>
    public bool TryResize(long bytes)
    {
        if (bytes > Free)
        {
            return (_share ??= part.OpenFor(owner)).TryResize(bytes);
        }

        Dispose();
        return true;
    }

    public void Dispose()
    {
        _share?.Dispose();
        _share = null;
    }
}
