namespace Cloud.Storage.Lmdb;

/// <summary>A place among the sorted keys of a database. To be disposed before its transaction ends.</summary>
public sealed unsafe class LmdbCursor : IDisposable
{
    private readonly LmdbEnvironment _environment;
    private readonly LmdbTransaction _transaction;
    private readonly bool _hasChecksums;
    private nint _native;
    private LmdbNative.Value _key;
    private LmdbNative.Value _value;

    internal LmdbCursor(LmdbEnvironment environment, LmdbTransaction transaction, nint native, bool hasChecksums)
    {
        _environment = environment;
        _transaction = transaction;
        _native = native;
        _hasChecksums = hasChecksums;
    }

    /// <summary>The key here: a view of the map, good until the transaction ends or writes.</summary>
    public ReadOnlySpan<byte> Key => new(_key.Data, checked((int)_key.Size));

    /// <summary>The value here: a view of the map, good until the transaction ends or writes.</summary>
    public ReadOnlySpan<byte> Value
    {
        get
        {
            // The move has checked the first block.
            if (UncheckedValue.Length > RecordChecksums.BlockLength)
            {
                CheckValue(RecordChecksums.BlockLength, int.MaxValue);
            }

            return UncheckedValue;
        }
    }

    /// <summary>The value here, of which only the length is checked. See <see cref="CheckValue"/>.</summary>
    public ReadOnlySpan<byte> UncheckedValue
    {
        get
        {
            ReadOnlySpan<byte> stored = new(_value.Data, checked((int)_value.Size));
            return _hasChecksums && !stored.IsEmpty ? RecordChecksums.ValueOf(stored) : stored;
        }
    }

    /// <summary>Checks a part of a long value, so that a search need not read all of it.</summary>
    /// <param name="from">Offset of its first byte.</param>
    /// <param name="to">Offset behind its last byte; may lie behind the value's end.</param>
    /// <exception cref="StorageException">The part is damaged.</exception>
    public void CheckValue(int from, int to)
    {
        if (_hasChecksums)
        {
            _transaction.Check(Key, in _value, from, to);
        }
    }

    /// <summary>Moves to the smallest key.</summary>
    /// <returns>False where there is none.</returns>
    public bool MoveToFirst() => Move(LmdbNative.CursorFirst);

    /// <summary>Moves to the largest key.</summary>
    /// <returns>False where there is none.</returns>
    public bool MoveToLast() => Move(LmdbNative.CursorLast);

    /// <summary>Moves to the next larger key; from nowhere, to the smallest.</summary>
    /// <returns>False where there is none.</returns>
    public bool MoveNext() => Move(LmdbNative.CursorNext);

    /// <summary>Moves to the next smaller key; from nowhere, to the largest.</summary>
    /// <returns>False where there is none.</returns>
    public bool MovePrevious() => Move(LmdbNative.CursorPrevious);

    /// <summary>Moves to the smallest key that is not below another one.</summary>
    /// <param name="key">1 to 511 bytes.</param>
    /// <returns>False where there is none.</returns>
    public bool MoveToAtLeast(ReadOnlySpan<byte> key)
    {
        bool found;
        fixed (byte* start = key)
        {
            _key = new LmdbNative.Value { Size = (nuint)key.Length, Data = start };
            found = Move(LmdbNative.CursorSetRange);
        }

        if (_hasChecksums && !(found && Key.SequenceEqual(key)))
        {
            CheckGap(key, found);
        }

        return found;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_native != 0)
        {
            LmdbNative.CursorClose(_native);
            _native = 0;
        }
    }

    /// <summary>A damaged key hides its record, and misleads the search. Two intact neighbours show a gap.</summary>
    private void CheckGap(ReadOnlySpan<byte> key, bool hasNext)
    {
        bool isBelowNext = !hasNext || Key.SequenceCompareTo(key) > 0;
        bool hasPrevious = hasNext ? MovePrevious() : MoveToLast();
        if (!isBelowNext || (hasPrevious && Key.SequenceCompareTo(key) >= 0))
        {
            throw _environment.Corrupt("its keys are out of order");
        }

        if (hasNext || hasPrevious)
        {
            _ = hasPrevious ? MoveNext() : MoveToFirst();
        }
    }

    private bool Move(int operation)
    {
        ObjectDisposedException.ThrowIf(_native == 0, this);
        LmdbNative.Value key = _key;
        LmdbNative.Value value = default;
        int code = LmdbNative.CursorGet(_native, &key, &value, operation);
        if (code == LmdbNative.NotFound)
        {
            _key = default;
            _value = default;
            return false;
        }

        _environment.Check(code);
        _key = key;
        _value = value;
        CheckValue(0, 0);
        return true;
    }
}
