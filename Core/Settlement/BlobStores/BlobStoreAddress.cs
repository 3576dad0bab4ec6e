using Cloud.Storage;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store as people name it: a folder, or the https address of an Azure Blob container.</summary>
public static class BlobStoreAddress
{
    /// <summary>Opens a store.</summary>
    /// <param name="name">The folder or address.</param>
    /// <returns>The store.</returns>
    /// <exception cref="StorageException">The folder cannot be made, or the address is none of a container.</exception>
    public static IBlobStore Open(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (IsFolder(name))
        {
            return new FileBlobStore(name);
        }

        AzureBlobOptions options = new() { Container = new Uri(name, UriKind.RelativeOrAbsolute) };
        return options.Check().FirstOrDefault() is { } fault
            ? throw new StorageException(StorageFault.InputOutput, name, fault, "Name a folder, or a container such as https://account.blob.core.windows.net/blobs.")
            : new AzureBlobStore(options);
    }

    /// <summary>Whether a store is not lost with a folder, judged by their paths.</summary>
    internal static bool IsOutside(string name, string folder) =>
        !IsFolder(name) || Path.GetRelativePath(folder, name).Split(Path.DirectorySeparatorChar)[0] == "..";

    private static bool IsFolder(string name) => !name.Contains("://", StringComparison.Ordinal);
}
