using System.Buffers.Binary;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Views;
using Cloud.Storage;
using Cloud.Storage.Lmdb;

namespace Cloud.Gateway.Addresses;

/// <summary>The transactions, tokens and creation of each address, on disk. One writer, any readers.</summary>
/// <remarks>
/// Numbers are big-endian, so keys sort by block. The databases are:
/// <list type="bullet">
/// <item>history: address and block, to the indexes of the transactions in that block;</item>
/// <item>tokens: holder and token, without a value;</item>
/// <item>creations: contract, to the block of the transaction that deployed it;</item>
/// <item>progress: the <see cref="IndexedRange"/>, committed together with its entries.</item>
/// </list>
/// </remarks>
internal sealed class AddressIndex : IDisposable
{
    private const int HistoryKeyLength = Address.Length + sizeof(ulong);

    private static readonly LmdbOptions Options = new()
    {
        Format = "address-index/1",
        HasChecksums = true,
        MapSize = 64L << 20,
        SyncMode = LmdbSyncMode.Consistent,
        Remedy = "Stop the node and delete this folder; the node builds it again.",
    };

    private readonly LmdbEnvironment _environment;
    private readonly LmdbDatabase _history;
    private readonly LmdbDatabase _tokens;
    private readonly LmdbDatabase _creations;
    private readonly LmdbDatabase _progress;

    /// <summary>Opens a folder, and creates it if it is missing.</summary>
    /// <exception cref="StorageException">The folder is in use, damaged or of another format.</exception>
    public AddressIndex(string folder)
    {
        _environment = LmdbEnvironment.Open(folder, Options);
        try
        {
            (_history, _tokens, _creations, _progress) = _environment.Write(static write => (
                write.OpenDatabase("history"),
                write.OpenDatabase("tokens"),
                write.OpenDatabase("creations"),
                write.OpenDatabase("progress")));
        }
        catch
        {
            _environment.Dispose();
            throw;
        }
    }

    private static ReadOnlySpan<byte> RangeKey => "range"u8;

    private static ReadOnlySpan<byte> CallsKey => "calls"u8;

    private static ReadOnlySpan<byte> SweepKey => "sweep"u8;

    /// <summary>The indexed blocks; null for none.</summary>
    public IndexedRange? ReadRange()
    {
        using LmdbReadTransaction read = _environment.BeginRead();
        if (!read.TryGet(_progress, RangeKey, out ReadOnlySpan<byte> value))
        {
            return null;
        }

        ulong high = BinaryPrimitives.ReadUInt64BigEndian(value[sizeof(ulong)..]);
        return new(BinaryPrimitives.ReadUInt64BigEndian(value), high, new Hash256(value[(2 * sizeof(ulong))..]))
        {
            CallsFrom = read.TryGet(_progress, CallsKey, out ReadOnlySpan<byte> from)
                ? BinaryPrimitives.ReadUInt64BigEndian(from)
                : high + 1,
        };
    }

    /// <summary>The nearest block with transactions of an address.</summary>
    /// <param name="address">The address.</param>
    /// <param name="from">The first block to consider.</param>
    /// <param name="isDescending">Whether to look at older blocks, or at newer ones.</param>
    /// <returns>The block and its transactions' indexes, ascending; null for none.</returns>
    public (ulong Block, int[] Indexes)? FindNearest(Address address, ulong from, bool isDescending)
    {
        using LmdbReadTransaction read = _environment.BeginRead();
        using LmdbCursor cursor = read.OpenCursor(_history);
        bool isAtKey = isDescending
            ? cursor.MoveToAtLeast(HistoryKey(address, from + 1)) ? cursor.MovePrevious() : cursor.MoveToLast()
            : cursor.MoveToAtLeast(HistoryKey(address, from));
        if (!isAtKey || !cursor.Key.StartsWith(Address.AsSpan(in address)))
        {
            return null;
        }

        int[] indexes = new int[cursor.Value.Length / sizeof(int)];
        for (int i = 0; i < indexes.Length; i++)
        {
            indexes[i] = BinaryPrimitives.ReadInt32BigEndian(cursor.Value[(i * sizeof(int))..]);
        }

        return (BlockOf(cursor.Key), indexes);
    }

    /// <summary>Up to <paramref name="limit"/> tokens that a holder has received, ascending from a token on.</summary>
    public List<Address> FindTokens(Address holder, Address from, int limit)
    {
        using LmdbReadTransaction read = _environment.BeginRead();
        using LmdbCursor cursor = read.OpenCursor(_tokens);
        List<Address> tokens = [];
        bool isAtKey = cursor.MoveToAtLeast(TokenKey(holder, from));
        while (isAtKey && tokens.Count < limit && cursor.Key.StartsWith(Address.AsSpan(in holder)))
        {
            tokens.Add(new Address(cursor.Key[Address.Length..]));
            isAtKey = cursor.MoveNext();
        }

        return tokens;
    }

    /// <summary>The block of the transaction that deployed a contract; null if none is indexed.</summary>
    public ulong? FindCreation(Address contract)
    {
        using LmdbReadTransaction read = _environment.BeginRead();
        return read.TryGet(_creations, Address.AsSpan(in contract), out ReadOnlySpan<byte> value)
            ? BinaryPrimitives.ReadUInt64BigEndian(value)
            : null;
    }

    /// <summary>Adds blocks in one commit.</summary>
    /// <param name="blocks">In any order.</param>
    /// <param name="range">What the index covers with them.</param>
    /// <param name="oldest">Entries of older blocks are deleted over time.</param>
    /// <param name="called">The <see cref="InternalCalls"/> of each block; null for none.</param>
    public void Add(
        IReadOnlyList<BlockView> blocks, IndexedRange range, ulong oldest, Address[][]?[]? called = null) =>
        _environment.Write(write =>
        {
            int added = blocks.Index().Sum(block => Add(write, block.Item, called?[block.Index] ?? []));
            if (oldest > 0)
            {
                // The sweep is faster than the growth, so at most about a third of the entries are expired.
                Sweep(write, oldest, 64 + (4 * added));
            }

            write.Put(
                _progress, RangeKey, [.. BytesOf(range.Low), .. BytesOf(range.High), .. range.HighHash.ToArray()]);
            write.Put(_progress, CallsKey, BytesOf(range.CallsFrom));
        });

    /// <summary>Deletes everything.</summary>
    public void Clear() => _environment.Write(write =>
    {
        foreach (LmdbDatabase database in (LmdbDatabase[])[_history, _tokens, _creations, _progress])
        {
            write.Clear(database);
        }
    });

    /// <inheritdoc/>
    public void Dispose() => _environment.Dispose();

    private static byte[] HistoryKey(Address address, ulong block)
    {
        byte[] key = new byte[HistoryKeyLength];
        address.CopyTo(key);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(Address.Length), block);
        return key;
    }

    private static byte[] TokenKey(Address holder, Address token) =>
        [.. Address.AsSpan(in holder), .. Address.AsSpan(in token)];

    private static ulong BlockOf(ReadOnlySpan<byte> historyKey) =>
        BinaryPrimitives.ReadUInt64BigEndian(historyKey[Address.Length..]);

    private static byte[] BytesOf(ulong number)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <returns>The number of history entries.</returns>
    private int Add(LmdbWriteTransaction write, BlockView block, Address[][] called)
    {
        Dictionary<Address, List<int>> history = [];
        for (int index = 0; index < block.Transactions.Length; index++)
        {
            foreach (Address address in Participants.Of(block, index, called))
            {
                if (!history.TryGetValue(address, out List<int>? indexes))
                {
                    history[address] = [index];
                }
                else if (indexes[^1] != index)
                {
                    indexes.Add(index);
                }
            }

            if (Participants.CreatedBy(block, index) is { } contract)
            {
                write.Put(_creations, contract.ToArray(), BytesOf(block.Number));
            }
        }

        foreach ((Address address, List<int> indexes) in history)
        {
            Span<byte> value = write.Reserve(_history, HistoryKey(address, block.Number), indexes.Count * sizeof(int));
            for (int i = 0; i < indexes.Count; i++)
            {
                BinaryPrimitives.WriteInt32BigEndian(value[(i * sizeof(int))..], indexes[i]);
            }
        }

        foreach ((Address holder, Address token) in Participants.TokenReceivers(block))
        {
            write.TryAdd(_tokens, TokenKey(holder, token), []);
        }

        return history.Count;
    }

    /// <summary>Visits the next entries of a round through the history, and deletes those of pruned blocks.</summary>
    private void Sweep(LmdbWriteTransaction write, ulong oldest, int visits)
    {
        List<byte[]> expired = [];
        byte[] next = write.TryGet(_progress, SweepKey, out ReadOnlySpan<byte> stored) ? stored.ToArray() : [0];
        using (LmdbCursor cursor = write.OpenCursor(_history))
        {
            bool isAtKey = cursor.MoveToAtLeast(next);
            for (int i = 0; isAtKey && i < visits; i++)
            {
                if (BlockOf(cursor.Key) < oldest)
                {
                    expired.Add(cursor.Key.ToArray());
                }

                isAtKey = cursor.MoveNext();
            }

            next = isAtKey ? cursor.Key.ToArray() : [0];
        }

        foreach (byte[] key in expired)
        {
            write.Delete(_history, key);
        }

        write.Put(_progress, SweepKey, next);
    }
}
