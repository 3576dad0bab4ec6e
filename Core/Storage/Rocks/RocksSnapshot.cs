using System.Runtime.InteropServices;

namespace Cloud.Storage.Rocks;

/// <summary>A store as it is at one moment. Not thread-safe. The store cannot close until it is disposed.</summary>
internal sealed class RocksSnapshot : IDisposable
{
    private readonly RocksStore _store;
    private readonly nint _snapshot;
    private readonly nint _options;
    private readonly List<(nint Cursor, nint Options, nint End)> _cursors = [];

    public RocksSnapshot(RocksStore store)
    {
        store.Enter();
        (_store, _snapshot) = (store, RocksNative.CreateSnapshot(store.Handle));
        _options = CreateOptions();
    }

    /// <returns>Null for no value.</returns>
    public byte[]? Get(int column, ReadOnlySpan<byte> key) => _store.Get(_options, column, key);

    /// <summary>Opens a cursor that lasts as long as the snapshot.</summary>
    /// <param name="column">The column.</param>
    /// <param name="endLength">The length of <see cref="RocksCursor.End"/>; 0 for a cursor without an end.</param>
    public RocksCursor OpenCursor(int column, int endLength = 0)
    {
        (nint options, nint end) = (CreateOptions(), endLength == 0 ? 0 : Marshal.AllocHGlobal(endLength));
        RocksNative.SetEnd(options, end, endLength);
        _cursors.Add((RocksNative.CreateCursor(_store.Handle, options, _store.Columns[column]), options, end));
        return new RocksCursor(_store, _cursors[^1].Cursor, end, endLength);
    }

    public void Dispose()
    {
        foreach ((nint cursor, nint options, nint end) in _cursors)
        {
            RocksNative.DestroyCursor(cursor);
            RocksNative.DestroyReadOptions(options);
            Marshal.FreeHGlobal(end);
        }

        RocksNative.DestroyReadOptions(_options);
        RocksNative.ReleaseSnapshot(_store.Handle, _snapshot);
        _store.Leave();
    }

    private nint CreateOptions()
    {
        nint options = RocksNative.CreateReadOptions();
        RocksNative.SetSnapshot(options, _snapshot);
        return options;
    }
}
