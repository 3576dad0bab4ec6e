using Cloud.Ethereum.Primitives;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>The data folder's blobs, with an empty file for each that the archive may lack. Thread-safe.</summary>
/// <remarks>
/// A write therefore never waits for the archive. A loss of power may take such a file, and the
/// <see cref="BlobPruner"/> then uploads the blob before it deletes it.
/// </remarks>
/// <param name="local">The blobs.</param>
/// <param name="folder">The folder of those files.</param>
internal sealed class BlobOutbox(FolderStore local, string folder) : IBlobStore
{
    /// <summary>The blobs that wait, in no order.</summary>
    internal IEnumerable<Hash256> Waiting =>
        Directory.EnumerateFiles(folder).Select(static file => Hash256.Parse(Path.GetFileName(file)));

    public async Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default)
    {
        if (!local.Has(name))
        {
            await local.PutAsync(name, content, cancellationToken).ConfigureAwait(false);
            Add(folder, name);
        }
    }

    public Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default) =>
        local.GetAsync(name, maxLength, cancellationToken);

    /// <summary>At a folder's first start with an archive, all its blobs wait.</summary>
    internal void Open()
    {
        if (!Directory.Exists(folder))
        {
            string draft = Directory.CreateDirectory($"{folder}.new").FullName;
            foreach (Hash256 name in local.FindStoredBefore(DateTimeOffset.MaxValue))
            {
                Add(draft, name);
            }

            Directory.Move(draft, folder);
        }
    }

    internal void Remove(Hash256 name) => File.Delete(Path.Combine(folder, name.ToString()));

    private static void Add(string folder, Hash256 name)
    {
        string file = Path.Combine(folder, name.ToString());
        try
        {
            File.WriteAllBytes(file, []);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw StorageException.From(file, denied);
        }
    }
}
