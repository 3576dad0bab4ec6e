using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Cloud.Grains.Interfaces;
using Cloud.Grains.State;
using Cloud.Protocol.Primitives;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cloud.Silo.States.Version1;

/// <summary>Turns grain states of the format "grains 1", whose keys do not name a rollup, into those of today. All of it is one transaction: the file is of the one format or of the other.</summary>
internal static class Version1Migration
{
    private const string FileFormat = "grains 1";

    /// <summary>Migrates the file in a folder where it is of the old format; does nothing where it is of today's, or there is none.</summary>
    /// <param name="directory">The folder.</param>
    /// <param name="rollup">The rollup whose states they are.</param>
    /// <exception cref="Cloud.Storage.StorageException">The folder cannot be used. Nothing was changed.</exception>
    internal static void Run(string directory, in Address rollup)
    {
        if (!Directory.Exists(directory))
        {
            return;
        }

        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();
        Address of = rollup;
        LmdbEnvironment.Open(directory, new LmdbOptions
        {
            Format = GrainRecord.FileFormat,
            Extends = GrainRecord.EarlierFileFormat,
            Migration = new LmdbMigration(FileFormat, transaction =>
            {
                foreach (string storage in (string[])[GrainStates.Storage, Orleans.Providers.ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME])
                {
                    Move(transaction, storage, of, serializer);
                }
            }),
        }).Dispose();
    }

    private static void Move(LmdbWriteTransaction transaction, string storage, in Address rollup, Serializer serializer)
    {
        LmdbDatabase old = transaction.OpenDatabase($"grains:{storage}");
        LmdbDatabase states = transaction.OpenDatabase(GrainRecord.DatabaseOf(storage));
        using (LmdbCursor cursor = transaction.OpenCursor(old))
        {
            for (bool isOn = cursor.MoveToFirst(); isOn; isOn = cursor.MoveNext())
            {
                (string state, string type, string key) = PartsOf(cursor.Key);
                GrainId grain = GrainId.Create(type, KeyOf(type, key, rollup));

                // Encoded before the map is written to, after which views of it may no longer hold.
                byte[] record = Convert(state, cursor.Value, serializer);
                transaction.Put(states, GrainRecord.KeyOf(state, grain), record);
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
        "slasher" or "publisher" => GrainKeys.Of(rollup),
        _ => throw new SerializerException($"A state belongs to the unknown grain '{type}/{key}'."),
    };

    private static byte[] Convert(string state, ReadOnlySpan<byte> record, Serializer serializer)
    {
        Version1Reader reader = Version1States.Open(record);
        return state switch
        {
            GrainStates.Ledger => GrainRecord.Of(serializer, Version1States.Ledger(ref reader), Guid.NewGuid()),
            GrainStates.Tally => GrainRecord.Of(serializer, Version1States.Tally(ref reader), Guid.NewGuid()),
            GrainStates.Faults => GrainRecord.Of(serializer, Version1States.Faults(ref reader), Guid.NewGuid()),
            GrainStates.Publications => GrainRecord.Of(serializer, Version1States.Publications(ref reader), Guid.NewGuid()),
            _ => throw new SerializerException($"'{state}' is not the name of a state."),
        };
    }
}
