namespace Cloud.Storage.Rocks;

/// <summary>Walks a column in key order. Its spans are valid until it moves.</summary>
internal sealed unsafe class RocksCursor(RocksStore store, nint handle, nint end, int endLength)
{
    private bool _isValid;

    /// <summary>The key before which it stops, so that it passes no deleted keys there. Set it before a seek.</summary>
    public Span<byte> End => new((void*)end, endLength);

    /// <summary>Empty behind the last record.</summary>
    public ReadOnlySpan<byte> Key => _isValid ? new(RocksNative.KeyOf(handle, out nint length), (int)length) : [];

    public ReadOnlySpan<byte> Value => _isValid ? new(RocksNative.ValueOf(handle, out nint length), (int)length) : [];

    /// <summary>Moves to the first key that is at least this one; false if there is none.</summary>
    public bool Seek(ReadOnlySpan<byte> key)
    {
        RocksNative.Seek(handle, key, key.Length);
        return Arrive();
    }

    /// <summary>Moves to the last key that is at most this one; false if there is none.</summary>
    public bool SeekAtMost(ReadOnlySpan<byte> key)
    {
        RocksNative.SeekAtMost(handle, key, key.Length);
        return Arrive();
    }

    public bool MoveNext()
    {
        if (_isValid)
        {
            RocksNative.Next(handle);
        }

        return Arrive();
    }

    private bool Arrive()
    {
        _isValid = RocksNative.IsValid(handle) != 0;
        if (!_isValid)
        {
            nint error = 0;
            RocksNative.ErrorOf(handle, ref error);
            store.Check(error);
        }

        return _isValid;
    }
}
