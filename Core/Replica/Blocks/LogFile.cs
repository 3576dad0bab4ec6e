using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Rlp;
using Cloud.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Chains;

/// <summary>Moves the long logs of a block that is not stored yet from memory to a file.</summary>
/// <remarks>
/// The receipts read their logs from there, so every holder of them lets go of the memory at once. The file has no
/// name and is never flushed, because a restart executes these blocks again. The system frees it with its handle, which
/// the GC closes after the last of the receipts.
/// </remarks>
internal static class LogFile
{
    /// <summary>Writes the file into a folder.</summary>
    /// <exception cref="StorageException">The file cannot be written.</exception>
    public static void Move(ImmutableArray<Receipt> receipts, string folder)
    {
        string path = Path.Combine(folder, $"logs-{Guid.NewGuid():N}");
        try
        {
            SafeFileHandle file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite);
            File.Delete(path);
            long offset = 0;
            foreach (Receipt receipt in receipts.Where(HeldBytes.HasLongLogs))
            {
                using RlpWriter writer = RlpWriter.Rent();
                Log.WriteList(writer, receipt.Logs.AsSpan());
                RandomAccess.Write(file, writer.WrittenSpan, offset);
                receipt.MoveLogs(new Entry(path, file, offset, writer.Length, Crc32C.Of(writer.WrittenSpan)).Read);
                offset += writer.Length;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(path, exception);
        }
    }

    /// <summary>One receipt's logs. Readers that follow each other share them until the next collection.</summary>
    private sealed class Entry(string path, SafeFileHandle file, long offset, int length, uint checksum)
    {
        private WeakReference<Log[]>? _recent;

        public ImmutableArray<Log> Read()
        {
            if (_recent is not null && _recent.TryGetTarget(out Log[]? known))
            {
                return ImmutableCollectionsMarshal.AsImmutableArray(known);
            }

            byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
            RlpReader reader = new(bytes);
            if (RandomAccess.Read(file, bytes, offset) != length || Crc32C.Of(bytes) != checksum
                || !Log.TryReadList(ref reader, out ImmutableArray<Log> logs, out _))
            {
                throw new StorageException(
                    StorageFault.InputOutput,
                    path,
                    "The disk has not returned the logs that were written to it.",
                    "Check the disk, and start the node again. It then executes the block again.");
            }

            _recent = new WeakReference<Log[]>(ImmutableCollectionsMarshal.AsArray(logs)!);
            return logs;
        }
    }
}
