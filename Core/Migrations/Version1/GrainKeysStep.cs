using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Cloud.Deployment.Folders;
using Cloud.Grains.Interfaces;
using Cloud.Grains.State;
using Cloud.Migrations.Steps;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Serialization;

namespace Cloud.Migrations.Version1;

/// <summary>Format 1 has grain states in another encoding, under keys that name no rollup.</summary>
internal sealed class GrainKeysStep : StoreStep
{
    public override string Name => "naming the rollup in the grain states";

    protected override bool IsDue(string format, bool hasChecksums) => format == "grains 1";

    protected override (string Format, bool HasChecksums) Change(OpenStore store)
    {
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();
        Address rollup = RollupDeployment.Load(store.Folder)?.Genesis.Rollup ?? throw new StorageException(
            StorageFault.VersionMismatch,
            store.Folder,
            "The folder has grain states, and does not name their rollup.",
            "Put the rollup's genesis.json and rollup.json back.");
        Move(store.Transaction, GrainStates.Storage, rollup, serializer);
        Move(store.Transaction, ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, rollup, serializer);
        return ("grains 2", store.HasChecksums);
    }

    private static void Move(LmdbWriteTransaction transaction, string storage, in Address rollup, Serializer serializer)
    {
        LmdbDatabase old = transaction.OpenDatabase($"grains:{storage}");
        LmdbDatabase states = transaction.OpenDatabase($"states:{storage}");
        using (LmdbCursor cursor = transaction.OpenCursor(old))
        {
            for (bool isOn = cursor.MoveToFirst(); isOn; isOn = cursor.MoveNext())
            {
                (string state, string type, string key) = PartsOf(cursor.Key);
                if (type == "publisher")
                {
                    // It has only checkpoints without their proposer's signature, which expire within two slots.
                    continue;
                }

                byte[] named = [.. cursor.Key[..4], .. Encoding.UTF8.GetBytes(state + type + KeyOf(type, key, rollup))];

                // Encoded before the map is written to, after which views of it may no longer hold.
                byte[] record = Convert(state, cursor.Value, serializer);
                transaction.Put(states, named, record);
            }
        }

        transaction.Clear(old);
    }

    private static (string State, string Type, string Key) PartsOf(ReadOnlySpan<byte> key)
    {
        int state = BinaryPrimitives.ReadUInt16BigEndian(key);
        int type = BinaryPrimitives.ReadUInt16BigEndian(key[2..]);
        ReadOnlySpan<byte> parts = key[4..];
        return (Encoding.UTF8.GetString(parts[..state]), Encoding.UTF8.GetString(parts.Slice(state, type)), Encoding.UTF8.GetString(parts[(state + type)..]));
    }

    private static string KeyOf(string type, string key, in Address rollup) => type switch
    {
        // Slots were numbers, which Orleans writes in hexadecimal.
        "slot" => GrainKeys.Of(rollup, ulong.Parse(key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)),
        "chunk" or "validator" => $"{GrainKeys.Of(rollup)}/{key}",
        "slasher" => GrainKeys.Of(rollup),
        _ => throw new SerializerException($"A state belongs to the unknown grain '{type}/{key}'."),
    };

    private static byte[] Convert(string state, ReadOnlySpan<byte> record, Serializer serializer)
    {
        Version1Reader reader = Version1States.Open(record);
        byte[] body = state switch
        {
            GrainStates.Ledger => serializer.SerializeToArray(Version1States.Ledger(ref reader)),
            GrainStates.Tally => serializer.SerializeToArray(Version1States.Tally(ref reader)),
            GrainStates.Faults => serializer.SerializeToArray(Version1States.Faults(ref reader)),
            _ => throw new SerializerException($"'{state}' is not the name of a state."),
        };

        // The record's format, its version, and the state.
        return [2, .. Guid.NewGuid().ToByteArray(), .. body];
    }
}
