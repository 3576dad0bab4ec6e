using System.Buffers;
using System.Buffers.Binary;
using Cloud.Storage;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Recovery;

/// <summary>A second record of what users were told, in case the journal loses it. Not thread-safe.</summary>
/// <remarks>
/// It is written after the journal's flush and never flushed itself, so no transaction waits for it. An entry has a
/// transaction's hash, its block and a CRC-32C. A transaction's newest entry counts; a damaged one is skipped.
/// </remarks>
internal sealed class PromiseLog : IDisposable
{
    private const int CheckedLength = Hash256.Length + sizeof(ulong);
    private const int EntryLength = CheckedLength + sizeof(uint);

    private readonly string _file;
    private readonly ArrayBufferWriter<byte> _unwritten = new();
    private SafeFileHandle? _handle;

    /// <exception cref="StorageException">The file cannot be opened.</exception>
    internal PromiseLog(string file)
    {
        _file = file;
        Guard(() => _handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite));
        Count = RandomAccess.GetLength(_handle!) / EntryLength;
    }

    /// <summary>Entries in the file.</summary>
    internal long Count { get; private set; }

    /// <summary>The block that each transaction was last promised, except for the dropped ones.</summary>
    internal Dictionary<Hash256, PromisedBlock> Read()
    {
        byte[] entries = new byte[Count * EntryLength];
        Guard(() => RandomAccess.Read(_handle!, entries, 0));
        Dictionary<Hash256, PromisedBlock> promises = [];
        for (int at = 0; at < entries.Length; at += EntryLength)
        {
            ReadOnlySpan<byte> entry = entries.AsSpan(at, EntryLength);
            if (BinaryPrimitives.ReadUInt32LittleEndian(entry[CheckedLength..]) == Crc32C.Of(entry[..CheckedLength]))
            {
                Hash256 hash = new(entry[..Hash256.Length]);
                PromisedBlock block = new(BinaryPrimitives.ReadUInt64LittleEndian(entry[Hash256.Length..]));
                promises[hash] = block;
                if (block == PromisedBlock.Released)
                {
                    promises.Remove(hash);
                }
            }
        }

        return promises;
    }

    internal void Add(in Hash256 transaction, PromisedBlock block)
    {
        Span<byte> entry = _unwritten.GetSpan(EntryLength);
        transaction.CopyTo(entry);
        BinaryPrimitives.WriteUInt64LittleEndian(entry[Hash256.Length..], block.Bits);
        BinaryPrimitives.WriteUInt32LittleEndian(entry[CheckedLength..], Crc32C.Of(entry[..CheckedLength]));
        _unwritten.Advance(EntryLength);
    }

    /// <summary>Hands the added entries to the operating system.</summary>
    internal void Write()
    {
        if (_unwritten.WrittenCount > 0)
        {
            Guard(() => RandomAccess.Write(_handle!, _unwritten.WrittenSpan, Count * EntryLength));
            Count += _unwritten.WrittenCount / EntryLength;
            _unwritten.ResetWrittenCount();
        }
    }

    /// <summary>Replaces the file by one with only the added entries.</summary>
    internal void Replace()
    {
        string draft = _file + ".new";
        _handle!.Dispose();
        Guard(() => _handle = File.OpenHandle(draft, FileMode.Create, FileAccess.ReadWrite));
        Count = 0;
        Write();
        Guard(() => File.Move(draft, _file, overwrite: true));
    }

    public void Dispose() => _handle?.Dispose();

    private void Guard(Action use)
    {
        try
        {
            use();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(_file, exception);
        }
    }
}
