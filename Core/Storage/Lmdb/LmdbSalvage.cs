using System.Numerics;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Cloud.Storage.Lmdb.LmdbPages;

namespace Cloud.Storage.Lmdb;

/// <summary>Reads the records that match their checksums from a damaged LMDB file that nobody writes to.</summary>
/// <remarks>It does not use LMDB, which trusts its pages. A missing file has no records.</remarks>
public sealed class LmdbSalvage : IDisposable
{
    private const ulong NoPage = ulong.MaxValue;

    private readonly string _path;
    private readonly SafeFileHandle? _file;
    private readonly long _length;
    private readonly int _pageSize;

    /// <summary>Opens the file in a folder.</summary>
    /// <param name="directory">The folder.</param>
    /// <exception cref="IOException">The file exists, and cannot be opened.</exception>
    public LmdbSalvage(string directory)
    {
        _path = Path.Combine(directory, LmdbEnvironment.DataFileName);
        _file = File.Exists(_path) ? File.OpenHandle(_path) : null;
        _length = _file is null ? 0 : RandomAccess.GetLength(_file);
        uint stored = Read(0, MetaLength) is { } meta ? U32(meta, FreeTreeAt) : 0;
        _pageSize = stored is >= 512 and <= 1 << 16 && BitOperations.IsPow2(stored)
            ? (int)stored
            : Environment.SystemPageSize;
    }

    private ulong Pages => (ulong)(_length / _pageSize);

    private ulong MainRoot => new[] { Read(0, MetaLength), Read(_pageSize, MetaLength) }
        .OfType<byte[]>().Where(IsMeta).MaxBy(static page => U64(page, TransactionAt)) is { } meta
        ? U64(meta, MainTreeAt + RootAt)
        : NoPage;

    /// <summary>Checks whether the damage is in records only.</summary>
    /// <returns>False if a damaged page may lead <see cref="ReadCommitted"/> to replaced or deleted records.</returns>
    public bool HasIntactPages() => _file is not null && FindDamage(_path, long.MaxValue) is null;

    /// <summary>Reads a database as of the last commit. A damaged page hides all records below it.</summary>
    /// <param name="database">The database's name.</param>
    /// <returns>The intact records. They are current if <see cref="HasIntactPages"/>.</returns>
    public IEnumerable<(byte[] Key, byte[] Value)> ReadCommitted(string database)
    {
        byte[] name = Encoding.UTF8.GetBytes(database);
        return Intact(LeavesBelow(MainRoot).SelectMany(NodesOf).SelectMany(node => LeavesBelow(RootOf(node, name))));
    }

    /// <summary>Reads one record as of the last commit, and only the pages that lead to it.</summary>
    /// <param name="database">The database's name.</param>
    /// <param name="key">The key.</param>
    /// <returns>Its value, current if <see cref="HasIntactPages"/>; null if it is missing or damaged.</returns>
    public byte[]? Find(string database, byte[] key) =>
        Descend(RootOf(database), key) is { } node && node.Key.Span.SequenceEqual(key) ? ValueOf(node) : null;

    /// <summary>Finds the lowest and the highest key of a database's intact records, as of the last commit.</summary>
    /// <param name="database">The database's name.</param>
    /// <returns>Both keys; none if no record is intact.</returns>
    public IEnumerable<byte[]> FindOuterKeys(string database) => ((bool[])[true, false]).SelectMany(fromFirst =>
        LeavesBelow(RootOf(database), fromFirst).SelectMany(page => fromFirst ? NodesOf(page) : NodesOf(page).Reverse())
            .Where(node => ValueOf(node) is not null).Take(1).Select(static node => node.Key.ToArray()));

    /// <summary>Reads every page, also the free ones. It suits records that never change.</summary>
    /// <returns>The intact records of all databases in no order, with replaced and deleted ones.</returns>
    public IEnumerable<(byte[] Key, byte[] Value)> ReadAll() => Intact(AllLeaves());

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();

    private static IEnumerable<Node> NodesOf(byte[] page)
    {
        for (int pointer = PageHeader; pointer + 2 <= Math.Min(U16(page, 12), page.Length); pointer += 2)
        {
            int at = U16(page, pointer);
            int key = at + NodeHeader;
            if (key <= page.Length && key + U16(page, at + 6) is var data && data <= page.Length)
            {
                yield return new Node(U32(page, at), U16(page, at + 4), page.AsMemory(key..data), page.AsMemory(data));
            }
        }
    }

    private static ulong RootOf(Node? node, byte[] name) =>
        node is { Flags: TreeNode, Size: TreeLength, Data.Length: >= TreeLength } tree
        && tree.Key.Span.SequenceEqual(name)
            ? U64(tree.Data.Span, RootAt)
            : NoPage;

    private ulong RootOf(string database)
    {
        byte[] name = Encoding.UTF8.GetBytes(database);
        return RootOf(Descend(MainRoot, name), name);
    }

    /// <summary>The node of a leaf that has a key, if any does.</summary>
    private Node? Descend(ulong number, byte[] key)
    {
        for (int depth = 0; depth < MaxDepth && ReadPage(number) is { } page; depth++)
        {
            // LMDB ignores the key of a branch's first node.
            bool isBranch = U16(page, 10) == BranchPage;
            Node? found = NodesOf(page)
                .Where((node, i) => (isBranch && i == 0) || node.Key.Span.SequenceCompareTo(key) <= 0)
                .Cast<Node?>().LastOrDefault();
            if (!isBranch)
            {
                return U16(page, 10) == LeafPage ? found : null;
            }

            number = found?.Child ?? NoPage;
        }

        return null;
    }

    private IEnumerable<byte[]> AllLeaves()
    {
        for (ulong number = 0; number < Pages; number++)
        {
            if (ReadPage(number) is { } page && U16(page, 10) == LeafPage)
            {
                yield return page;
            }
        }
    }

    /// <summary>The leaves of a tree, from the last one unless told otherwise.</summary>
    private IEnumerable<byte[]> LeavesBelow(ulong root, bool fromFirst = false)
    {
        HashSet<ulong> seen = [];
        Stack<ulong> waiting = new([root]);
        while (waiting.TryPop(out ulong number))
        {
            if (!seen.Add(number) || ReadPage(number) is not { } page)
            {
                continue;
            }

            if (U16(page, 10) == LeafPage)
            {
                yield return page;
            }
            else if (U16(page, 10) == BranchPage)
            {
                foreach (Node child in fromFirst ? NodesOf(page).Reverse() : NodesOf(page))
                {
                    waiting.Push(child.Child);
                }
            }
        }
    }

    private IEnumerable<(byte[] Key, byte[] Value)> Intact(IEnumerable<byte[]> leaves)
    {
        foreach (Node node in leaves.SelectMany(NodesOf))
        {
            if (ValueOf(node) is { } value)
            {
                yield return (node.Key.ToArray(), value);
            }
        }
    }

    private byte[]? ValueOf(Node node) =>
        StoredOf(node) is { } stored && RecordChecksums.IsIntact(node.Key.Span, stored, 0, int.MaxValue)
            ? RecordChecksums.ValueOf(stored).ToArray()
            : null;

    private byte[]? StoredOf(Node node) => node switch
    {
        { Flags: 0 } when node.Size <= node.Data.Length => node.Data[..(int)node.Size].ToArray(),
        { Flags: OverflowNode, Data.Length: >= sizeof(ulong) }
            when U64(node.Data.Span, 0) is var first
                && ReadPage(first) is { } page
                && U16(page, 10) == OverflowPage
                && node.Size <= Math.Min(Array.MaxLength, (long)U32(page, 12) * _pageSize) =>
            Read(((long)first * _pageSize) + PageHeader, (int)node.Size),
        _ => null,
    };

    private byte[]? ReadPage(ulong number) => number < Pages ? Read((long)number * _pageSize, _pageSize) : null;

    private byte[]? Read(long at, int length)
    {
        if (_file is null || at + length > _length)
        {
            return null;
        }

        byte[] bytes = new byte[length];
        return RandomAccess.Read(_file, bytes, at) == length ? bytes : null;
    }

    /// <summary>An MDB_node. Its data runs to the end of the page.</summary>
    private readonly record struct Node(uint Size, int Flags, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Data)
    {
        /// <summary>The page that a node of a branch leads to.</summary>
        internal ulong Child => Size | ((ulong)Flags << 32);
    }
}
