using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Where statuses, proofs and incidents are stored. Without this service, in a temporary folder.</summary>
/// <param name="Path">A folder for one gateway alone.</param>
public sealed record StatusFolder(string Path)
{
    /// <summary>Its name in a node's data folder.</summary>
    public const string Name = "status";

    /// <summary>The most bytes of exported incidents. A move unpacks to at most 64 MiB, with the mempool.</summary>
    internal const int MaxExport = 16 << 20;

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

    /// <summary>Encodes the incidents, and how far events were emitted. A hash follows the records.</summary>
    /// <param name="limit">The most bytes of records. The oldest broken promises are left out first.</param>
    internal (byte[] Content, bool IsComplete) Export(int limit) => Export(StatusArchive.ReadIncidents(Path), limit);

    /// <summary>The same for the incidents of a folder that is open.</summary>
    internal static (byte[] Content, bool IsComplete) Export(IEnumerable<(byte[], byte[])> incidents, int limit)
    {
        bool isComplete = true;
        byte[] records = RecordFields.Encode(writer =>
        {
            foreach ((byte[] key, byte[] value) in incidents)
            {
                if (writer.BaseStream.Length + key.Length + value.Length > limit)
                {
                    isComplete = false;
                    break;
                }

                writer.WriteData(key);
                writer.WriteData(value);
            }
        });
        return ([.. records, .. Keccak256.Hash(records).ToArray()], isComplete);
    }

    /// <summary>Adds the incidents that this folder lacks, and rules out the ids that were given after them.</summary>
    /// <param name="content">What <see cref="Export(int)"/> has given; empty for a backup without incidents.</param>
    /// <param name="now">The present.</param>
    /// <exception cref="InvalidDataException">The content is damaged.</exception>
    internal void Import(byte[] content, DateTimeOffset now)
    {
        List<(byte[] Key, byte[] Value)> found = Decode(content);
        bool isNew = !Directory.Exists(Path);
        using StatusArchive archive = new(Path);
        try
        {
            if (isNew || !found.TrueForAll(record => IncidentStore.Has(archive, record.Key, record.Value)))
            {
                archive.Import(found);
                IncidentStore.Reindex(archive, now);
            }
        }
        catch (Exception malformed) when (malformed is EndOfStreamException or FormatException or JsonException)
        {
            throw new InvalidDataException("The incidents are of another release.", malformed);
        }
    }

    /// <summary>The records of an export.</summary>
    /// <exception cref="InvalidDataException">The content is damaged.</exception>
    internal static List<(byte[] Key, byte[] Value)> Decode(byte[] content)
    {
        byte[] records = content[..Math.Max(0, content.Length - Hash256.Length)];
        if (content.Length > 0 && !content.AsSpan(records.Length).SequenceEqual(Keccak256.Hash(records).ToArray()))
        {
            throw new InvalidDataException("The incidents do not match their checksum.");
        }

        try
        {
            return RecordFields.Decode(records, ReadRecords);
        }
        catch (Exception malformed) when (malformed is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("The incidents are of another release.", malformed);
        }
    }

    private static List<(byte[] Key, byte[] Value)> ReadRecords(BinaryReader reader)
    {
        List<(byte[] Key, byte[] Value)> records = [];
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            records.Add((reader.ReadData(), reader.ReadData()));
        }

        return records;
    }
}
