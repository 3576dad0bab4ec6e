using System.Buffers.Binary;
using Cloud.Replica.Views;
using Cloud.Storage;
using Cloud.Storage.Rocks;

namespace Cloud.Gateway.Addresses;

/// <summary>The transactions, tokens and creation of each address, on disk. One writer, any readers.</summary>
/// <remarks>
/// Addresses are random, so a B-tree would write a page for each entry. A key begins with the byte of its table.
/// Numbers are big-endian, so keys sort by block.
/// </remarks>
/// <param name="folder">It is created if it is missing.</param>
/// <exception cref="StorageException">The folder is in use or damaged.</exception>
internal sealed class AddressIndex(string folder) : IDisposable
{
    /// <summary>Address and block, to the indexes of the transactions in that block.</summary>
    internal const byte History = (byte)'h';

    /// <summary>Holder and token, without a value.</summary>
    internal const byte Tokens = (byte)'t';

    /// <summary>A contract, to the block of the transaction that deployed it.</summary>
    internal const byte Creations = (byte)'c';

    /// <summary>The <see cref="IndexedRange"/>, which is committed together with its entries.</summary>
    internal const byte Progress = (byte)'p';

    private const int BlockAt = 1 + Address.Length;

    private static readonly byte[] RangeKey = [Progress, .. "range"u8];
    private static readonly byte[] CallsKey = [Progress, .. "calls"u8];
    private static readonly byte[] SweepKey = [Progress, .. "sweep"u8];

    internal RocksStore Store { get; } =
        new(folder, RocksOptions.OfOneColumn("Stop the node and delete this folder; the node builds it again."));

    /// <summary>The indexed blocks; null for none.</summary>
    public IndexedRange? ReadRange()
    {
        using RocksSnapshot read = new(Store);
        if (read.Get(0, RangeKey) is not { } value)
        {
            return null;
        }

        ulong high = NumberIn(value.AsSpan(sizeof(ulong)));
        return new(NumberIn(value), high, new Hash256(value.AsSpan(2 * sizeof(ulong))))
        {
            CallsFrom = read.Get(0, CallsKey) is { } from ? NumberIn(from) : high + 1,
        };
    }

    /// <summary>The nearest block with transactions of an address.</summary>
    /// <param name="address">The address.</param>
    /// <param name="from">The first block to consider.</param>
    /// <param name="isDescending">Whether to look at older blocks, or at newer ones.</param>
    /// <returns>The block and its transactions' indexes, ascending; null for none.</returns>
    public (ulong Block, int[] Indexes)? FindNearest(Address address, ulong from, bool isDescending)
    {
        using RocksSnapshot read = new(Store);
        RocksCursor cursor = read.OpenCursor(0);
        byte[] key = KeyOf(History, address, BytesOf(from));
        bool isAtKey = isDescending ? cursor.SeekAtMost(key) : cursor.Seek(key);
        if (!isAtKey || !cursor.Key.StartsWith(key.AsSpan(0, BlockAt)))
        {
            return null;
        }

        int[] indexes = new int[cursor.Value.Length / sizeof(int)];
        for (int i = 0; i < indexes.Length; i++)
        {
            indexes[i] = BinaryPrimitives.ReadInt32BigEndian(cursor.Value[(i * sizeof(int))..]);
        }

        return (NumberIn(cursor.Key[BlockAt..]), indexes);
    }

    /// <summary>Up to <paramref name="limit"/> tokens that a holder has received, ascending from a token on.</summary>
    public List<Address> FindTokens(Address holder, Address from, int limit)
    {
        using RocksSnapshot read = new(Store);
        RocksCursor cursor = read.OpenCursor(0);
        byte[] prefix = KeyOf(Tokens, holder, []);
        List<Address> tokens = [];
        bool isAtKey = cursor.Seek(KeyOf(Tokens, holder, Address.AsSpan(in from)));
        for (; isAtKey && tokens.Count < limit && cursor.Key.StartsWith(prefix); isAtKey = cursor.MoveNext())
        {
            tokens.Add(new Address(cursor.Key[prefix.Length..]));
        }

        return tokens;
    }

    /// <summary>The block of the transaction that deployed a contract; null if none is indexed.</summary>
    public ulong? FindCreation(Address contract) =>
        Store.Get(0, KeyOf(Creations, contract, [])) is { } value ? NumberIn(value) : null;

    /// <summary>Adds blocks in one commit.</summary>
    /// <param name="blocks">In any order.</param>
    /// <param name="range">What the index covers with them.</param>
    /// <param name="oldest">Entries of older blocks are deleted over time.</param>
    /// <param name="called">The <see cref="InternalCalls"/> of each block; null for none.</param>
    public void Add(IReadOnlyList<BlockView> blocks, IndexedRange range, ulong oldest, Address[][]?[]? called = null)
    {
        using RocksBatch write = new(Store);
        int added = blocks.Index().Sum(block => Add(write, block.Item, called?[block.Index] ?? []));
        if (oldest > 0)
        {
            // The sweep is faster than the growth, so at most about a third of the entries are expired.
            Sweep(write, oldest, 64 + (4 * added));
        }

        write.Put(0, RangeKey, [.. BytesOf(range.Low), .. BytesOf(range.High), .. range.HighHash.ToArray()]);
        write.Put(0, CallsKey, BytesOf(range.CallsFrom));
        write.Commit();
    }

    /// <inheritdoc/>
    public void Dispose() => Store.Dispose();

    private static byte[] KeyOf(byte table, Address address, ReadOnlySpan<byte> rest) =>
        [table, .. Address.AsSpan(in address), .. rest];

    private static ulong NumberIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(bytes);

    private static byte[] BytesOf(ulong number)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <returns>The number of history entries.</returns>
    private static int Add(RocksBatch write, BlockView block, Address[][] called)
    {
        byte[] number = BytesOf(block.Number);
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
                write.Put(0, KeyOf(Creations, contract, []), number);
            }
        }

        foreach ((Address address, List<int> indexes) in history)
        {
            byte[] value = new byte[indexes.Count * sizeof(int)];
            for (int i = 0; i < indexes.Count; i++)
            {
                BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(i * sizeof(int)), indexes[i]);
            }

            write.Put(0, KeyOf(History, address, number), value);
        }

        foreach ((Address holder, Address token) in Participants.TokenReceivers(block))
        {
            write.Put(0, KeyOf(Tokens, holder, Address.AsSpan(in token)), []);
        }

        return history.Count;
    }

    /// <summary>Visits the next entries of a round through the history, and deletes those of pruned blocks.</summary>
    private void Sweep(RocksBatch write, ulong oldest, int visits)
    {
        using RocksSnapshot read = new(Store);
        RocksCursor cursor = read.OpenCursor(0);
        _ = cursor.Seek(read.Get(0, SweepKey) is [History, ..] next ? next : [History]);
        for (; visits > 0 && cursor.Key is [History, ..]; visits--, _ = cursor.MoveNext())
        {
            if (NumberIn(cursor.Key[BlockAt..]) < oldest)
            {
                write.Delete(0, cursor.Key);
            }
        }

        write.Put(0, SweepKey, cursor.Key);
    }
}
