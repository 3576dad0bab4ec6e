using Cloud.Storage.Lmdb;
using Orleans.Providers;

namespace Cloud.Silo.States;

/// <summary>Copies the intact grain states out of a damaged file.</summary>
internal static class GrainSalvage
{
    private const int RecordsPerCommit = 1024;

    /// <summary>Fills a new folder. Any state may be missing or old afterwards, slashing protection too.</summary>
    /// <param name="damaged">The damaged folder, which no silo has open.</param>
    /// <param name="folder">The new folder.</param>
    internal static void Copy(string damaged, string folder)
    {
        using LmdbSalvage old = new(damaged);
        using LmdbEnvironment copy =
            LmdbEnvironment.Open(folder, new LmdbOptions { Format = GrainRecord.FileFormat, HasChecksums = true });
        string[] storages = [SiloBuilderExtensions.StateStorage, ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME];
        foreach (string name in storages.Select(GrainRecord.DatabaseOf))
        {
            LmdbDatabase database = copy.OpenDatabase(name);
            foreach ((byte[] Key, byte[] Value)[] some in old.ReadCommitted(name).Chunk(RecordsPerCommit))
            {
                copy.Write(write => Array.ForEach(some, record => write.Put(database, record.Key, record.Value)));
            }
        }
    }
}
