namespace Cloud.Duties.Memory;

/// <summary>A share of the <see cref="MemoryBudget"/>, and the bytes that count against it. Thread-safe.</summary>
/// <remarks>
/// Shares form a tree. Each may use a fraction of what its siblings leave of their parent's limit. So a lone holder
/// gets much, several heavy ones end with equal amounts, and there is always room for a newcomer.
/// A holder that can refuse its input calls <see cref="TryResize"/>. One that can evict, or read from disk, shrinks to
/// <see cref="Limit"/> and calls <see cref="Resize"/>.
/// </remarks>
internal sealed class MemoryShare : IDisposable
{
    private const double OwnerFraction = 0.5;

    // One for the whole tree.
    private readonly Lock _gate;
    private readonly MemoryShare? _parent;
    private readonly long _rootLimit;
    private readonly double _fraction;
    private readonly string? _owner;
    private Dictionary<string, MemoryShare>? _byOwner;
    private int _children;
    private long _own;
    private long _used;
    private bool _isClosed;

    /// <summary>The root of a tree, with a limit in bytes.</summary>
    public MemoryShare(long limit) => (_gate, _rootLimit) = (new Lock(), limit);

    private MemoryShare(MemoryShare parent, double fraction, string? owner)
    {
        (_gate, _parent, _fraction, _owner) = (parent._gate, parent, fraction, owner);
        parent._children++;
    }

    /// <summary>Bytes that this share and those below it hold.</summary>
    public long Used => Volatile.Read(ref _used);

    /// <summary>Bytes that it may hold at present. The limit falls when its siblings grow.</summary>
    public long Limit
    {
        get
        {
            lock (_gate)
            {
                return FindLimit();
            }
        }
    }

    /// <summary>The <see cref="Limit"/> of all that its owner holds, for a share from <see cref="OpenFor"/>.</summary>
    public long OwnerLimit => _parent!.Limit;

    /// <summary>Opens a share below this one.</summary>
    /// <param name="fraction">Above 0 and at most 1: how much it may use of what its siblings leave.</param>
    public MemoryShare Open(double fraction)
    {
        lock (_gate)
        {
            return new MemoryShare(this, fraction, null);
        }
    }

    /// <summary>Opens a share for a client or a peer. All of one owner may use half of what others leave.</summary>
    public MemoryShare OpenFor(string owner)
    {
        lock (_gate)
        {
            _byOwner ??= [];
            if (!_byOwner.TryGetValue(owner, out MemoryShare? owned))
            {
                _byOwner.Add(owner, owned = new MemoryShare(this, OwnerFraction, owner));
            }

            return new MemoryShare(owned, 1, null);
        }
    }

    /// <summary>Sets the bytes that the holder has, unless it would grow beyond the limit.</summary>
    public bool TryResize(long bytes)
    {
        lock (_gate)
        {
            if (bytes > _own && _used - _own + bytes > FindLimit())
            {
                return false;
            }

            Resize(bytes);
            return true;
        }
    }

    /// <summary>Sets the bytes that the holder has, whatever the limit is.</summary>
    public void Resize(long bytes)
    {
        lock (_gate)
        {
            Count(bytes - _own);
            _own = bytes;
        }
    }

    /// <summary>Gives back all that this share and those below it hold, now or later.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            Count(-_used);
            _isClosed = true;
            if (_parent is { } parent && --parent._children == 0 && parent._owner is { } owner)
            {
                parent._parent!._byOwner!.Remove(owner);
                parent.Dispose();
            }
        }
    }

    private long FindLimit() => _parent is null
        ? _rootLimit
        : (long)(_fraction * Math.Max(0, _parent.FindLimit() - (_parent._used - _used)));

    private void Count(long change)
    {
        for (MemoryShare? share = this; share is { _isClosed: false }; share = share._parent)
        {
            share._used += change;
        }
    }
}
