using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Blocks;

/// <summary>Holds the packed logs of blocks that are not stored yet, as a ring. One writer, any readers.</summary>
/// <remarks>
/// The receipts read their logs from there, so every holder of them lets go of the memory at once. The file has no
/// name and is never flushed, because a restart executes these blocks again.
/// </remarks>
/// <param name="folder">Where the file is created, at the first write.</param>
/// <param name="capacity">Its length in bytes, which it exceeds by at most one receipt's logs.</param>
internal sealed class LogFile(string folder, long capacity) : IDisposable
{
    private readonly string _path = Path.Combine(folder, $"logs-{Guid.NewGuid():N}");
    private SafeFileHandle? _file;
    private long _end;

    /// <summary>The bytes that were ever written, which is the position of the next logs.</summary>
    public long End => Volatile.Read(ref _end);

    /// <summary>Whether so many more bytes overwrite nothing from a position on.</summary>
    public bool HasRoom(long bytes, long keptFrom) => End + bytes - keptFrom <= capacity;

    /// <exception cref="StorageException">The file cannot be written.</exception>
    public void Move(ImmutableArray<Receipt> receipts)
    {
        try
        {
            if (_file is null)
            {
                _file = File.OpenHandle(_path, FileMode.CreateNew, FileAccess.ReadWrite);
                File.Delete(_path);
            }

            foreach (PackedLogs logs in receipts.Select(static receipt => receipt.PackedLogs).OfType<PackedLogs>())
            {
                logs.MoveTo(Write(logs.Read()));
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(_path, exception);
        }
    }

    public void Dispose() => _file?.Dispose();

    /// <returns>What reads the bytes back.</returns>
    private Func<byte[]> Write(byte[] bytes)
    {
        (long position, int length, uint checksum) = (End, bytes.Length, Crc32C.Of(bytes));
        Volatile.Write(ref _end, position + length);
        RandomAccess.Write(_file!, bytes, position % capacity);
        return () => Read(position, length, checksum);
    }

    private byte[] Read(long position, int length, uint checksum)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        if (RandomAccess.Read(_file!, bytes, position % capacity) == length && Crc32C.Of(bytes) == checksum)
        {
            return bytes;
        }

        throw HasRoom(0, position)
            ? new StorageException(
                StorageFault.InputOutput,
                _path,
                "The disk has not returned the logs that were written to it.",
                "Check the disk, and start the node again. It then executes the block again.")
            : new StorageException(
                StorageFault.LimitExceeded,
                _path,
                $"The block has left the memory, and {capacity} bytes of newer logs have replaced its logs.",
                "Read the block again.");
    }
}
