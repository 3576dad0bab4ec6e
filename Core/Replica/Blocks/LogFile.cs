using System.Collections.Immutable;
using Cloud.Protocol.Blocks;
using Cloud.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Chains;

/// <summary>Moves the packed logs of a block that is not stored yet from memory to a file.</summary>
/// <remarks>
/// The receipts read their logs from there, so every holder of them lets go of the memory at once. The file has no
/// name and is never flushed, because a restart executes these blocks again. The system frees it with its handle, which
/// the GC closes after the last of the receipts.
/// </remarks>
internal sealed class LogFile(string path, SafeFileHandle file)
{
    /// <summary>Writes the file into a folder.</summary>
    /// <exception cref="StorageException">The file cannot be written.</exception>
    public static void Move(ImmutableArray<Receipt> receipts, string folder)
    {
        string path = Path.Combine(folder, $"logs-{Guid.NewGuid():N}");
        try
        {
            LogFile file = new(path, File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite));
            File.Delete(path);
            long offset = 0;
            foreach (PackedLogs logs in receipts.Select(static receipt => receipt.PackedLogs).OfType<PackedLogs>())
            {
                logs.MoveTo(file.Write(logs.Read(), offset));
                offset += logs.Length;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(path, exception);
        }
    }

    /// <returns>What reads the bytes back.</returns>
    private Func<byte[]> Write(byte[] bytes, long offset)
    {
        RandomAccess.Write(file, bytes, offset);
        (int length, uint checksum) = (bytes.Length, Crc32C.Of(bytes));
        return () => Read(offset, length, checksum);
    }

    private byte[] Read(long offset, int length, uint checksum)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        return RandomAccess.Read(file, bytes, offset) == length && Crc32C.Of(bytes) == checksum
            ? bytes
            : throw new StorageException(
                StorageFault.InputOutput,
                path,
                "The disk has not returned the logs that were written to it.",
                "Check the disk, and start the node again. It then executes the block again.");
    }
}
