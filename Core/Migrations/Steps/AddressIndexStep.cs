using Cloud.Gateway.Addresses;
using Cloud.Replica.Blocks;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;

namespace Cloud.Migrations.Steps;

/// <summary>Formats up to 5 keep the address index in LMDB. A rebuild would lack the calls of old blocks.</summary>
internal sealed class AddressIndexStep() : LeaveLmdbStep(Path.Combine(ReplicaFolder.Name, ReplicaFolder.AddressesName))
{
    // A few megabytes.
    private const int RecordsPerCommit = 65_536;

    private static readonly (string Name, byte Table)[] Tables =
    [
        ("history", AddressIndex.History),
        ("tokens", AddressIndex.Tokens),
        ("creations", AddressIndex.Creations),
        ("progress", AddressIndex.Progress),
    ];

    public override string Name => "converting the address index";

    public override void Run(string folder, string path, Action<double> progress)
    {
        try
        {
            base.Run(folder, path, progress);
        }
        catch (StorageException damage) when (damage.Fault == StorageFault.CorruptFile)
        {
            // The node builds it again, as it does after any damage.
            Directory.Delete(path, recursive: true);
        }
    }

    protected override void Convert(LmdbTransaction old, string path, Action<double> progress)
    {
        using AddressIndex index = new(path);
        foreach ((int number, (string name, byte table)) in Tables.Index())
        {
            if (old.FindDatabase(name) is { } records)
            {
                using LmdbCursor cursor = old.OpenCursor(records);
                for (bool more = cursor.MoveToFirst(); more;)
                {
                    using RocksBatch batch = new(index.Store);
                    for (int count = 0; more && count < RecordsPerCommit; count++, more = cursor.MoveNext())
                    {
                        batch.Put(0, [table, .. cursor.Key], cursor.Value);
                    }

                    batch.Commit();
                }
            }

            progress((number + 1.0) / Tables.Length);
        }
    }
}
