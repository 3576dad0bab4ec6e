using System.Security.Cryptography;
using Cloud.Ethereum.Primitives;
using Cloud.Storage;

namespace Cloud.Settlement.BlobStores;

/// <summary>A store in a folder, which the first write creates. A file is whole or absent after a crash.</summary>
/// <param name="folder">The folder. Several processes may use it at once.</param>
public sealed class FolderStore(string folder) : ArchiveStore
{
    private static readonly TimeSpan LockPoll = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc/>
    public override string Address { get; } = folder;

    /// <inheritdoc/>
    public override Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default) =>
        Has(name) ? Task.CompletedTask : base.PutAsync(name, content, cancellationToken);

    /// <inheritdoc/>
    public override Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        UseAsync(name, async file =>
        {
            // Several processes may write one name at once.
            string draft = $"{file}.{Guid.NewGuid():N}";
            Create(Path.GetDirectoryName(file)!);
            try
            {
                FileStream stream = new(draft, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
                await using (stream.ConfigureAwait(false))
                {
                    await stream.WriteAsync(content, cancellationToken).ConfigureAwait(false);
                    stream.Flush(flushToDisk: true);
                }

                DurableFolder.Rename(draft, file);
                return true;
            }
            finally
            {
                File.Delete(draft);
            }
        });

    /// <inheritdoc/>
    public override Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken) =>
        UseAsync<byte[]?>(name, async file =>
        {
            try
            {
                FileStream stream = File.OpenRead(file);
                await using (stream.ConfigureAwait(false))
                {
                    byte[] content = new byte[Math.Min(stream.Length, maxLength)];
                    await stream.ReadExactlyAsync(content, cancellationToken).ConfigureAwait(false);
                    return content;
                }
            }
            catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
            {
                return null;
            }
        });

    /// <inheritdoc/>
    public override Task DeleteAsync(string name, CancellationToken cancellationToken) => UseAsync(name, file =>
    {
        if (File.Exists(file))
        {
            File.Delete(file);
        }

        return Task.FromResult(true);
    });

    internal override async Task<(byte[] Content, string Version)?> ReadVersionAsync(
        string name, int maxLength, CancellationToken token) =>
        await ReadAsync(name, maxLength, token).ConfigureAwait(false) is { } content
            ? (content, Convert.ToHexString(SHA256.HashData(content)))
            : null;

    /// <remarks>A file system has no conditional write, so a lock of the file's folder stands in for it.</remarks>
    internal override async Task<bool> ReplaceAsync(
        string name, byte[] content, string? version, CancellationToken token)
    {
        using DirectoryLock turn = await LockAsync(Path.GetDirectoryName(name)!, token).ConfigureAwait(false);
        if ((await ReadVersionAsync(name, Array.MaxLength, token).ConfigureAwait(false))?.Version != version)
        {
            return false;
        }

        await WriteAsync(name, content, token).ConfigureAwait(false);
        return true;
    }

    internal override Task<List<string>> ListAsync(string folder, CancellationToken token) => UseAsync(
        folder,
        static path => Task.FromResult<List<string>>(
            Directory.Exists(path) ? [.. new DirectoryInfo(path).EnumerateFiles().Select(file => file.Name)] : []));

    /// <summary>The names of the blobs that were written before a time.</summary>
    internal IEnumerable<Hash256> FindStoredBefore(DateTimeOffset time)
    {
        foreach (FileInfo file in Directory.CreateDirectory(Address).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            if (file.LastWriteTimeUtc < time.UtcDateTime && Hash256.TryParse($"0x{file.Name}", null, out Hash256 name))
            {
                yield return name;
            }
        }
    }

    internal bool Has(Hash256 blob) => File.Exists(Path.Combine(Address, NameOf(blob)));

    internal void Delete(Hash256 blob) => File.Delete(Path.Combine(Address, NameOf(blob)));

    /// <summary>Versioned hashes all begin with the same byte, so the second one names the folder.</summary>
    private protected override string NameOf(Hash256 blob) => $"{base.NameOf(blob)[2..4]}/{base.NameOf(blob)}";

    /// <summary>Creates folders so that a loss of power keeps them.</summary>
    private static void Create(string path)
    {
        if (!Directory.Exists(path))
        {
            string parent = Path.GetDirectoryName(Path.GetFullPath(path))!;
            Create(parent);
            Directory.CreateDirectory(path);
            DurableFolder.Flush(parent);
        }
    }

    private async Task<DirectoryLock> LockAsync(string name, CancellationToken token)
    {
        while (true)
        {
            try
            {
                return await UseAsync(name, static path =>
                {
                    Create(path);
                    return Task.FromResult(DirectoryLock.Take(path));
                }).ConfigureAwait(false);
            }
            catch (StorageException held) when (held.Fault == StorageFault.Locked)
            {
                await Task.Delay(LockPoll, TimeProvider.System, token).ConfigureAwait(false);
            }
        }
    }

    private async Task<T> UseAsync<T>(string name, Func<string, Task<T>> use)
    {
        string path = Path.Combine(Address, name);
        try
        {
            return await use(path).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(path, exception);
        }
    }
}
