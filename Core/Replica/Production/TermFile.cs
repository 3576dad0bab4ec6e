using System.Buffers.Binary;
using Cloud.Replica.Journaling;
using Cloud.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Production;

/// <summary>A second record of the newest own flashblock, in case the journal loses it. Not thread-safe.</summary>
/// <remarks>
/// It is written after the journal's flush and never flushed itself, so it is never ahead of an intact journal. It
/// holds one record of the journal's kind, and a CRC-32C.
/// </remarks>
internal sealed class TermFile(string path) : IDisposable
{
    private SafeFileHandle? _handle;

    /// <returns>Null if there is none, or it is damaged.</returns>
    internal NodeRecord.Term? Read()
    {
        byte[] file = Guard(() => File.Exists(path) ? File.ReadAllBytes(path) : []);
        return file is [var length, ..] && file.Length >= 1 + length + sizeof(uint)
            && BinaryPrimitives.ReadUInt32LittleEndian(file.AsSpan(1 + length)) == Crc32C.Of(file.AsSpan(1, length))
                ? NodeRecordCodec.Decode(file.AsSpan(1, length), static _ => null) as NodeRecord.Term
                : null;
    }

    internal void Write(NodeRecord.Term newest)
    {
        byte[] record = NodeRecordCodec.Encode(newest, static _ => 0);
        byte[] file = [checked((byte)record.Length), .. record, .. new byte[sizeof(uint)]];
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(1 + record.Length), Crc32C.Of(record));
        Guard(() =>
        {
            RandomAccess.Write(_handle ??= File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write), file, 0);
            return true;
        });
    }

    public void Dispose() => _handle?.Dispose();

    private T Guard<T>(Func<T> use)
    {
        try
        {
            return use();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(path, exception);
        }
    }
}
