using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Cloud.Storage.Lmdb;
using Orleans.Serialization;

namespace Cloud.Silo.States;

/// <summary>How a grain's state stands in the file: the key of its record, and the record itself: a byte for its format, 16 for its version, then what Orleans' serializer made of the state.</summary>
internal static class GrainRecord
{
    /// <summary>Name of the file's format; a program that knows another one refuses the file.</summary>
    internal const string FileFormat = "grains 3";

    internal const int HeaderLength = 1 + EtagLength;

    private const byte Format = 2;
    private const int EtagLength = 16;

    // Keys that are too long are replaced by a digest. Other keys begin with the length of the state's name, which is never that great.
    private const byte DigestPrefix = 0xff;

    /// <summary>Name of the database that holds a storage's records.</summary>
    internal static string DatabaseOf(string storage) => $"states:{storage}";

    internal static byte[] KeyOf(string stateName, GrainId grain)
    {
        int stateLength = Encoding.UTF8.GetByteCount(stateName);
        ReadOnlySpan<byte> type = grain.Type.AsSpan();
        ReadOnlySpan<byte> key = grain.Key.AsSpan();

        // The lengths in front make the parts unambiguous whatever they hold.
        byte[] bytes = new byte[4 + stateLength + type.Length + key.Length];
        BinaryPrimitives.WriteUInt16BigEndian(bytes, checked((ushort)Math.Min(stateLength, 0xfe00)));
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(2), checked((ushort)type.Length));
        Encoding.UTF8.GetBytes(stateName, bytes.AsSpan(4));
        type.CopyTo(bytes.AsSpan(4 + stateLength));
        key.CopyTo(bytes.AsSpan(4 + stateLength + type.Length));
        return bytes.Length <= LmdbDatabase.MaxKeyLength ? bytes : [DigestPrefix, .. SHA256.HashData(bytes)];
    }

    /// <summary>The state's name in a key; null where the key is a digest, or is not that of a state.</summary>
    internal static string? StateNameOf(byte[] key) =>
        key.Length > 4 && BinaryPrimitives.ReadUInt16BigEndian(key) is var length && 4 + length <= key.Length
            ? Encoding.UTF8.GetString(key, 4, length)
            : null;

    internal static byte[] Of<T>(Serializer serializer, T state, Guid etag)
    {
        byte[] body = serializer.SerializeToArray(state);
        byte[] record = new byte[HeaderLength + body.Length];
        record[0] = Format;
        etag.TryWriteBytes(record.AsSpan(1));
        body.CopyTo(record, HeaderLength);
        return record;
    }

    internal static string EtagOf(ReadOnlySpan<byte> record, string stateName, GrainId grain) =>
        record.Length >= HeaderLength && record[0] == Format
            ? new Guid(record.Slice(1, EtagLength)).ToString("N")
            : throw new SerializerException($"The stored record of state '{stateName}' of {grain} has an unknown format. It was written by another version; restore the folder or start it with that version.");
}
