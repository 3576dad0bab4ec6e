namespace Cloud.Storage.Rocks;

/// <summary>Changes that are written wholly or not at all. The store cannot close until it is disposed.</summary>
internal sealed class RocksBatch : IDisposable
{
    private readonly RocksStore _store;
    private readonly nint _handle;

    public RocksBatch(RocksStore store)
    {
        store.Enter();
        (_store, _handle) = (store, RocksNative.CreateBatch());
    }

    public void Put(int column, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        RocksNative.Put(_handle, _store.Columns[column], key, key.Length, value, value.Length);

    public void Delete(int column, ReadOnlySpan<byte> key) =>
        RocksNative.Delete(_handle, _store.Columns[column], key, key.Length);

    /// <exception cref="StorageException">The store shows none of the changes, and takes no further ones.</exception>
    public void Commit()
    {
        nint error = 0;
        RocksNative.Write(_store.Handle, _store.WriteOptions, _handle, ref error);
        _store.Check(error);
    }

    public void Dispose()
    {
        RocksNative.DestroyBatch(_handle);
        _store.Leave();
    }
}
