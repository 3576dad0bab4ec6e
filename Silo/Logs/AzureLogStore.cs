using System.Buffers.Binary;
using System.Globalization;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Cloud.Consensus.Cluster;

namespace Cloud.Silo.Logs;

/// <summary>Logs as append blobs. The version is the blob's ETag, and the term is in its metadata.</summary>
/// <remarks>An entry is one block: its length in four bytes, then its content.</remarks>
internal sealed class AzureLogStore(BlobServiceClient account) : ILogStore
{
    private const string TermKey = "term";

    private readonly BlobContainerClient _container = account.GetBlobContainerClient("flashblocks");
    private volatile bool _hasContainer;

    public async Task<StoredLog> ReadAsync(string name)
    {
        BlobDownloadResult blob;
        try
        {
            blob = await _container.GetAppendBlobClient(name).DownloadContentAsync().ConfigureAwait(false);
        }
        catch (RequestFailedException exception) when (exception.Status == 404)
        {
            return new StoredLog(0, "", []);
        }

        List<byte[]> entries = [];
        for (ReadOnlyMemory<byte> rest = blob.Content.ToMemory(); !rest.IsEmpty;)
        {
            int end = sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(rest.Span);
            entries.Add(rest[sizeof(int)..end].ToArray());
            rest = rest[end..];
        }

        ulong term = ulong.Parse(blob.Details.Metadata[TermKey], CultureInfo.InvariantCulture);
        return new StoredLog(term, blob.Details.ETag.ToString("H"), entries);
    }

    public async Task<string?> BeginAsync(string name, string version, ulong term)
    {
        if (!_hasContainer)
        {
            await _container.CreateIfNotExistsAsync().ConfigureAwait(false);
            _hasContainer = true;
        }

        AppendBlobCreateOptions options = new()
        {
            Conditions = version.Length == 0 ? new() { IfNoneMatch = ETag.All } : new() { IfMatch = new ETag(version) },
            Metadata = new Dictionary<string, string> { [TermKey] = term.ToString(CultureInfo.InvariantCulture) },
        };
        try
        {
            BlobContentInfo begun =
                await _container.GetAppendBlobClient(name).CreateAsync(options).ConfigureAwait(false);
            return begun.ETag.ToString("H");
        }
        catch (RequestFailedException exception) when (IsConflict(exception))
        {
            return null;
        }
    }

    public async Task<string?> AppendAsync(string name, string version, byte[] entry)
    {
        byte[] block = new byte[sizeof(int) + entry.Length];
        BinaryPrimitives.WriteInt32BigEndian(block, entry.Length);
        entry.CopyTo(block, sizeof(int));
        using MemoryStream content = new(block);
        AppendBlobAppendBlockOptions options = new() { Conditions = new() { IfMatch = new ETag(version) } };
        try
        {
            BlobAppendInfo appended =
                await _container.GetAppendBlobClient(name).AppendBlockAsync(content, options).ConfigureAwait(false);
            return appended.ETag.ToString("H");
        }
        catch (RequestFailedException exception) when (IsConflict(exception))
        {
            return null;
        }
    }

    /// <summary>Also the client's own repetition of a write that succeeded. The caller then reads its entry.</summary>
    private static bool IsConflict(RequestFailedException exception) =>
        exception.Status == 412 || exception.ErrorCode == BlobErrorCode.BlobAlreadyExists;
}
