using Cloud.Ethereum.Primitives;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.BlobStores;

/// <summary>A folder, an Azure Blob container or an S3 bucket, which several rollups may share. Thread-safe.</summary>
/// <remarks>
/// Each failure is a <see cref="StorageException"/>. <see cref="StorageFault.InputOutput"/> may pass by itself.
/// </remarks>
public abstract class ArchiveStore : INamedStore, IBlobStore
{
    /// <summary>The forms of an address, for help and refusals.</summary>
    public const string Forms = "a folder, an Azure Blob container (https://ACCOUNT.blob.core.windows.net/NAME) "
        + "or an S3 bucket (s3://BUCKET/PREFIX)";

    /// <summary>Where it is, without any secret.</summary>
    public abstract string Address { get; }

    /// <summary>Opens a store as people name it. Nothing is asked or created yet.</summary>
    /// <param name="address">One of the <see cref="Forms"/>.</param>
    /// <returns>The store.</returns>
    /// <exception cref="StorageException">The address has none of these forms.</exception>
    public static ArchiveStore Open(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return !address.Contains("://", StringComparison.Ordinal) ? new FolderStore(address)
            : (Uri.TryCreate(address, UriKind.Absolute, out Uri? url) ? url : null) switch
            {
                { Scheme: "s3", Host.Length: > 0, UserInfo: "", Query: "" } bucket => S3Store.Open(bucket),
                { Scheme: "https", AbsolutePath.Length: > 1, UserInfo: "" } container => new AzureBlobStore(container),

                // An emulator. An identity is sent only over https, so its address needs a signature.
                { Scheme: "http", IsLoopback: true, AbsolutePath.Length: > 1 } local
                    when AzureBlobStore.IsSigned(local) => new AzureBlobStore(local),
                _ => throw new StorageException(
                    StorageFault.AccessDenied, "--blobs", "The address names no store.", $"Name {Forms}."),
            };
    }

    /// <inheritdoc/>
    public virtual Task PutAsync(Hash256 name, Bytes content, CancellationToken cancellationToken = default) =>
        WriteAsync(NameOf(name), content.ToArray(), cancellationToken);

    /// <inheritdoc/>
    public async Task<Bytes?> GetAsync(Hash256 name, int maxLength, CancellationToken cancellationToken = default) =>
        await ReadAsync(NameOf(name), maxLength + 1, cancellationToken).ConfigureAwait(false) is { } content
        && content.Length <= maxLength
            ? new Bytes(content)
            : (Bytes?)null;

    /// <inheritdoc/>
    public abstract Task WriteAsync(string name, byte[] content, CancellationToken cancellationToken);

    /// <inheritdoc/>
    public virtual async Task<byte[]?> ReadAsync(string name, int maxLength, CancellationToken cancellationToken) =>
        (await ReadVersionAsync(name, maxLength, cancellationToken).ConfigureAwait(false))?.Content;

    /// <inheritdoc/>
    public abstract Task DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Reads the beginning of a file, with what <see cref="ReplaceAsync"/> needs; null for no file.</summary>
    internal abstract Task<(byte[] Content, string Version)?> ReadVersionAsync(
        string name, int maxLength, CancellationToken token);

    /// <summary>Writes a small file if it still has a version, or with null if it does not exist.</summary>
    /// <returns>False if somebody else was first.</returns>
    internal abstract Task<bool> ReplaceAsync(string name, byte[] content, string? version, CancellationToken token);

    /// <summary>The names of the files in a folder of the store, without that folder.</summary>
    internal abstract Task<List<string>> ListAsync(string folder, CancellationToken token);

    /// <summary>Ends the caller's wait for work on the store, also where a lost mount blocks the thread.</summary>
    internal async Task<T> WithinAsync<T>(
        TimeSpan limit, TimeProvider time, Func<CancellationToken, Task<T>> work, CancellationToken token)
    {
        using CancellationTokenSource deadline = new(limit, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, token);
        CancellationToken ended = either.Token;
        try
        {
            return await Task.Run(() => work(ended), ended).WaitAsync(ended).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (!token.IsCancellationRequested)
        {
            throw Unreachable(Invariant($"It has not answered within {limit.TotalSeconds} s."), late);
        }
    }

    /// <inheritdoc cref="WithinAsync{T}"/>
    internal Task WithinAsync(
        TimeSpan limit, TimeProvider time, Func<CancellationToken, Task> work, CancellationToken token) => WithinAsync(
        limit,
        time,
        async ended =>
        {
            await work(ended).ConfigureAwait(false);
            return true;
        },
        token);

    /// <summary>The failure for an answer of a store's server.</summary>
    private protected StorageException Answered(int status, string? code, Exception cause) => status switch
    {
        401 or 403 => new(
            StorageFault.AccessDenied,
            Address,
            Invariant($"The store denies access ({status} {code})."),
            "Let this machine read, write, list and delete there (--blobs), and check its clock.",
            cause),
        404 => new(
            StorageFault.AccessDenied,
            Address,
            $"The store does not exist ({code}).",
            "Create it, or correct its address (--blobs).",
            cause),
        507 => new(StorageFault.DiskFull, Address, $"The store is full ({code}).", "Give it more room.", cause),
        _ => Unreachable(Invariant($"It has answered {status} {code}."), cause),
    };

    private protected StorageException Unreachable(string why, Exception cause) => new(
        StorageFault.InputOutput,
        Address,
        $"The store cannot be used. {why}",
        "Check its address (--blobs), the network and its provider's status.",
        cause);

    /// <summary>The file of a blob. The second prover knows this layout too.</summary>
    private protected virtual string NameOf(Hash256 blob) => blob.ToString()[2..];
}
