using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Where the status API stores incidents and proofs. Without this service they are kept in memory.</summary>
/// <param name="Path">A folder for one gateway alone.</param>
public sealed record StatusFolder(string Path)
{
    /// <summary>Its name in a node's data folder.</summary>
    public const string Name = "status";

    /// <summary>Fills this new folder with what is intact in a damaged one.</summary>
    /// <param name="damaged">The damaged folder, which no gateway has open.</param>
    /// <param name="now">The present, from which the ids of later incidents are derived.</param>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public void Salvage(string damaged, DateTimeOffset now)
    {
        using LmdbSalvage old = new(damaged);
        using StatusArchive archive = new(Path);

        // The record of a block can have been replaced, so the committed ones come last.
        archive.Import(old.ReadAll().Concat(old.ReadCommitted(RecordStore.DatabaseName)));
        IncidentStore.Reindex(archive, now);
    }
}
