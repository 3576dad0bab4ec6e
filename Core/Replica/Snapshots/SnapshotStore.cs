using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Watching;
using static System.FormattableString;

namespace Cloud.Replica.Snapshots;

/// <summary>One rollup's snapshots in a folder or blob container, which several rollups may share.</summary>
/// <remarks>The index is written after the parts, so a reader never sees half a snapshot.</remarks>
/// <param name="store">The folder or container.</param>
/// <param name="rollup">The rollup.</param>
public sealed class SnapshotStore(INamedStore store, Address rollup)
{
    internal const string Replace = "Create a new snapshot with cloud snapshot create, or go on without one.";

    private const int Format = 1;
    private const int MaxIndexLength = 16 << 20;
    private const int MaxPartLength = 256 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new TimestampConverter() },
    };

    /// <summary>L1's events before the newest snapshot. They outlive the snapshots.</summary>
    internal LogArchive Log => new(store);

    private string IndexName => $"{rollup}/index.json";

    /// <summary>Lists the snapshots.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The snapshots, newest first; none where the store has none of this rollup.</returns>
    /// <exception cref="SnapshotException">The store cannot be read, or its index is damaged.</exception>
    public async Task<ImmutableArray<SnapshotManifest>> ListAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            if (await store.ReadAsync(IndexName, MaxIndexLength, cancellationToken).ConfigureAwait(false)
                is not { } content)
            {
                return [];
            }

            using StreamReader reader = new(new MemoryStream(content.ToArray()));
            string text = await reader.ReadToEndAsync(cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize<Index>(text, Json) is { Format: Format } index
                && index.Snapshots.All(static one => one is { Parts.Length: > 0 })
                ? index.Snapshots
                : throw new JsonException("It has another format.");
        }
        catch (JsonException damage)
        {
            string place = damage.LineNumber is { } line ? Invariant($" (line {line + 1})") : "";
            throw new SnapshotException(
                $"The index of snapshots, {IndexName}, is cut off, damaged or of another version{place}.",
                $"Delete it. {Replace}",
                damage);
        }
        catch (IOException failure)
        {
            throw SnapshotException.From(failure);
        }
    }

    internal Task WriteIndexAsync(ImmutableArray<SnapshotManifest> snapshots, CancellationToken cancellationToken) =>
        store.WriteAsync(
            IndexName, JsonSerializer.SerializeToUtf8Bytes(new Index(Format, snapshots), Json), cancellationToken);

    /// <returns>The part's hash.</returns>
    internal async Task<string> WritePartAsync(ulong checkpoint, int index, byte[] part, CancellationToken token)
    {
        await store.WriteAsync(NameOf(checkpoint, index), part, token).ConfigureAwait(false);
        return HashOf(part);
    }

    /// <exception cref="InvalidDataException">The part is not the one that the manifest names.</exception>
    internal async Task<byte[]> ReadPartAsync(SnapshotManifest manifest, int index, CancellationToken token)
    {
        string name = NameOf(manifest.Checkpoint, index);
        byte[] part = await store.ReadAsync(name, MaxPartLength, token).ConfigureAwait(false)
            ?? throw new InvalidDataException($"{name} is missing");
        return HashOf(part) == manifest.Parts[index]
            ? part
            : throw new InvalidDataException($"{name} is cut off or damaged");
    }

    internal async Task DeletePartsAsync(ulong checkpoint, int count)
    {
        for (int index = 0; index < count; index++)
        {
            await store.DeleteAsync(NameOf(checkpoint, index), CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static string HashOf(byte[] part) => Convert.ToHexStringLower(SHA256.HashData(part));

    private string NameOf(ulong checkpoint, int index) => Invariant($"{rollup}/{checkpoint}-{index:D5}.part");

    private sealed record Index(int Format, ImmutableArray<SnapshotManifest> Snapshots);
}
