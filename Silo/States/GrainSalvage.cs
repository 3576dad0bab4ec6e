using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Serialization;

namespace Cloud.Silo.States;

/// <summary>Reads the intact grain states of a damaged file, which no silo has open.</summary>
internal static class GrainSalvage
{
    private const int RecordsPerCommit = 1024;

    /// <summary>Fills a new folder. Any state may be missing afterwards, and slashing protection may be old.</summary>
    /// <param name="damaged">The damaged folder.</param>
    /// <param name="folder">The new folder.</param>
    /// <returns>How many states were copied, and whether only damaged records were left out.</returns>
    internal static (int Kept, bool IsComplete) Copy(string damaged, string folder)
    {
        using LmdbSalvage old = new(damaged);
        using LmdbEnvironment copy =
            LmdbEnvironment.Open(folder, new LmdbOptions { Format = GrainRecord.FileFormat, HasChecksums = true });
        (int kept, bool isCurrent) = (0, old.HasIntactPages());
        string[] storages = [GrainStates.Storage, ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME];
        foreach (string name in storages.Select(GrainRecord.DatabaseOf))
        {
            LmdbDatabase database = copy.OpenDatabase(name);
            foreach ((byte[] Key, byte[] Value)[] some in old.ReadCommitted(name)
                .Where(record => isCurrent || MayBeOld(record.Key)).Chunk(RecordsPerCommit))
            {
                copy.Write(write => Array.ForEach(some, record => write.Put(database, record.Key, record.Value)));
                kept += some.Length;
            }
        }

        return (kept, isCurrent);
    }

    /// <summary>The highest slot in any readable version of any key's slashing protection; null for none.</summary>
    internal static ulong? FindNewestSignedSlot(string damaged)
    {
        using LmdbSalvage old = new(damaged);
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();
        return old.ReadAll()
            .Where(static record => GrainRecord.StateNameOf(record.Key) == GrainStates.Ledger)
            .Select(record => serializer.Deserialize<LedgerState>(record.Value.AsMemory(GrainRecord.HeaderLength)))
            .SelectMany(static ledger => ledger!.Signed.Select(static entry => entry.Slot).Concat(ledger.Terms ?? []))
            .Max(static slot => (ulong?)slot);
    }

    /// <summary>These hold signed facts. An old version of another state could bring back a revoked right.</summary>
    private static bool MayBeOld(byte[] key) =>
        GrainRecord.StateNameOf(key) is GrainStates.Ledger or GrainStates.Tally or GrainStates.Faults;
}
