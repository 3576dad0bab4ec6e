using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>The archive's record of who signs with an installation's keys, and of how far that one has come.</summary>
/// <remarks>The default, and so the file <c>{}</c>, is that of an installation that has never run.</remarks>
internal sealed record Lease
{
    // In bytes. A lease has about 200.
    private const int MaxLength = 4096;

    /// <summary>Drawn at random by whoever takes the lease.</summary>
    public string Term { get; init; } = "";

    /// <summary>A count that the holder's slashing-protection store had before the archive got it.</summary>
    public ulong Count { get; init; }

    /// <summary>The holder's <see cref="ILeaseMarks.Place"/>; null after a clean stop.</summary>
    public string? Place { get; init; }

    /// <summary>The holder's <see cref="ILeaseMarks.Store"/>; null after a clean stop.</summary>
    public string? Store { get; init; }

    /// <summary>By the holder's clock. It makes each renewal a new version of the file.</summary>
    public DateTimeOffset RenewedAt { get; init; }

    /// <summary>What a <see cref="LeaseMark"/> remembers of the lease that it replaces.</summary>
    internal string Token => $"{Term}:{Count}";

    /// <summary>An installation's folder in the archive. Its prover's address tells its keys from others.</summary>
    internal static string FolderOf(RollupDeployment deployment) =>
        $"{deployment.Genesis.Rollup}/nodes/{deployment.Prover}";

    internal static string NameOf(RollupDeployment deployment) => $"{FolderOf(deployment)}/lease.json";

    /// <summary>Null if the archive has none.</summary>
    internal static async Task<(Lease Lease, string Version)?> ReadAsync(
        ArchiveStore store, string name, CancellationToken token)
    {
        try
        {
            return await store.ReadVersionAsync(name, MaxLength, token).ConfigureAwait(false) is var (json, version)
                ? (JsonSerializer.Deserialize<Lease>(new MemoryStream(json), LeaseMark.Json)
                    ?? throw new JsonException(), version)
                : null;
        }
        catch (JsonException damage)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                store.Address,
                $"The archive's file {name} is damaged.",
                "Make sure that no other node has these keys, and replace the file's content by {}.",
                damage);
        }
    }

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, LeaseMark.Json);
}
