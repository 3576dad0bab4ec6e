using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Storage.Journals;

/// <summary>The file that a journal appends to, with zeros behind its records. Only a flush may run beside a write.</summary>
/// <remarks>A flush of a file that has grown writes its length and its list of blocks too. Over zeros it writes the data alone, in a third of the time on ext4.</remarks>
internal sealed class JournalFile(string path, SafeFileHandle handle) : IDisposable
{
    /// <summary>Bytes of zeros that are written at a time: a few hundred small records.</summary>
    private const int Room = 128 << 10;

    // Page by page: what is written at once is one piece of the system's cache, and changed as a whole by each record in it.
    private static readonly byte[] Page = new byte[4 << 10];

    private long _length = RandomAccess.GetLength(handle);

    internal void Write(ReadOnlySpan<byte> records, long at)
    {
        RandomAccess.Write(handle, records, at);
        if (at + records.Length > _length)
        {
            _length = at + records.Length;

            // Where a few writes fill the room, writing everything twice costs more than it saves.
            if (records.Length < Room / 8)
            {
                MakeRoom();
            }
        }
    }

    /// <summary>Returns when what was written is on the disk, and the file's length.</summary>
    internal void Flush()
    {
        if (JournalNative.SynchronizeData(handle) != 0)
        {
            throw StorageException.FromErrno(path, Marshal.GetLastPInvokeError(), "fdatasync");
        }
    }

    /// <summary>Cuts off what is behind a place.</summary>
    internal void EndAt(long length)
    {
        RandomAccess.SetLength(handle, length);
        _length = length;
    }

    public void Dispose() => handle.Dispose();

    private void MakeRoom()
    {
        try
        {
            for (long end = _length + Room; _length < end; _length += Page.Length)
            {
                RandomAccess.Write(handle, Page, _length);
            }
        }
        catch (IOException)
        {
            // The disk is nearly full. The records have found room, and the first one that finds none says so.
        }
    }
}
