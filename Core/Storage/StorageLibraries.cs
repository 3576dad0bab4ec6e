using System.Runtime.InteropServices;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;

namespace Cloud.Storage;

/// <summary>Resolves the names of the databases' libraries. An assembly can have only one resolver.</summary>
internal static class StorageLibraries
{
    private static readonly Lock Gate = new();
    private static bool s_isRegistered;

    public static void Register()
    {
        lock (Gate)
        {
            if (!s_isRegistered)
            {
                s_isRegistered = true;
                NativeLibrary.SetDllImportResolver(typeof(StorageLibraries).Assembly, static (name, _, _) => name switch
                {
                    LmdbNative.Library => LmdbNative.LibraryFile.Load(),
                    RocksNative.Library => RocksNative.LibraryFile.Load(),
                    _ => 0,
                });
            }
        }
    }
}
