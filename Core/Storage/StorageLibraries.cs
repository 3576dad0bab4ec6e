using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.Storage;

/// <summary>Resolves the names of the databases' libraries. An assembly can have only one resolver.</summary>
internal static class StorageLibraries
{
    private static readonly ConcurrentDictionary<string, NativeLibraryFile> Files = [];

    static StorageLibraries() => NativeLibrary.SetDllImportResolver(
        typeof(StorageLibraries).Assembly, static (name, _, _) => Files.GetValueOrDefault(name)?.Load() ?? 0);

    public static void Register(string name, NativeLibraryFile file) => Files[name] = file;
}
