using System.Buffers.Binary;
using System.Collections;
using System.Numerics;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Storage.Lmdb;

/// <summary>Checks the page structure of an LMDB 0.9 file that nobody writes to, with bounds-checked reads.</summary>
/// <remarks>LMDB trusts its pages: one wrong offset ends the process, or hides a record.</remarks>
internal sealed class LmdbPages
{
    // Offsets and constants of MDB_page, MDB_meta, MDB_db and MDB_node in mdb.c, for 64-bit little-endian machines.
    internal const int PageHeader = 16;
    internal const int NodeHeader = 8;
    internal const int TreeLength = 48;
    internal const int RootAt = 40;
    internal const int MetaLength = 152;
    internal const int FreeTreeAt = 40;
    internal const int MainTreeAt = 88;
    private const int LastPageAt = 136;
    internal const int TransactionAt = 144;
    private const uint Magic = 0xBEEFC0DE;
    internal const int BranchPage = 1;
    internal const int LeafPage = 2;
    internal const int OverflowPage = 4;
    private const int MetaPage = 8;
    internal const int OverflowNode = 1;
    internal const int TreeNode = 2;
    private const int IntegerKeys = 8;
    internal const int MaxDepth = 32;

    /// <summary>Bounds the memory that a damaged number of the last page can ask for.</summary>
    private const ulong MaxUnwrittenPages = 1 << 20;

    private readonly SafeFileHandle _file;
    private readonly int _pageSize;
    private readonly BitArray _seen;

    private LmdbPages(SafeFileHandle file, int pageSize, int pages) =>
        (_file, _pageSize, _seen) = (file, pageSize, new BitArray(pages) { [0] = true, [1] = true });

    /// <summary>Looks for damage.</summary>
    /// <param name="path">The data file.</param>
    /// <param name="wholeUpTo">Of a longer file, in bytes, only the two meta pages are checked.</param>
    /// <returns>The first damage; null for none.</returns>
    internal static string? FindDamage(string path, long wholeUpTo)
    {
        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        try
        {
            Check(file, wholeUpTo);
            return null;
        }
        catch (InvalidDataException damage)
        {
            return damage.Message;
        }
    }

    private static void Check(SafeFileHandle file, long wholeUpTo)
    {
        byte[] first = Read(file, 0, MetaLength);
        int pageSize = (int)U32(first, FreeTreeAt);
        Require(pageSize is >= 512 and <= 1 << 16 && BitOperations.IsPow2(pageSize), 0, "has no valid page size");
        byte[] second = Read(file, pageSize, MetaLength);
        Require(IsMeta(first) && IsMeta(second), 0, "or page 1 is no meta page");
        Require(U32(first, 20) == U32(second, 20) && U32(second, FreeTreeAt) == pageSize, 1, "contradicts page 0");

        // Commits alternate between the two: even ones go to page 0.
        (ulong even, ulong odd) = (U64(first, TransactionAt), U64(second, TransactionAt));
        Require(
            (even, odd) == (0, 0) || (even % 2 == 0 && Math.Max(even, odd) - Math.Min(even, odd) == 1),
            0,
            "and page 1 name commits that do not follow each other");
        byte[] meta = odd > even ? second : first;
        long length = RandomAccess.GetLength(file);
        ulong last = U64(meta, LastPageAt);
        if (last == 0 || (last >= (ulong)(length / pageSize) && !LacksOnlyFreePages(file, meta, pageSize)))
        {
            throw new InvalidDataException($"it has {length} bytes, and its last page is {last}");
        }

        // Each commit lists the pages that it frees under its id. A damaged id would open the commit before.
        // After a power loss the older meta page can lead to a reused page, whose key is no commit id near these.
        ulong freedByOlder = NewestFreedOf(file, odd > even ? first : second, pageSize);
        Require(
            freedByOlder <= NewestFreedOf(file, meta, pageSize) || freedByOlder > Math.Max(even, odd) + 2,
            0,
            "or page 1 has a wrong commit id");

        // Another version of LMDB's format is for the library to refuse.
        if (length <= wholeUpTo && U32(meta, 20) == 1)
        {
            LmdbPages pages = new(file, pageSize, checked((int)last + 1));
            pages.CheckTree(meta.AsSpan(MainTreeAt, TreeLength), TreeKind.Main);
            pages.CheckTree(meta.AsSpan(FreeTreeAt, TreeLength), TreeKind.Free);
        }
    }

    /// <summary>
    /// LMDB never writes a page that one commit both takes and frees, so an intact file can end early.
    /// </summary>
    private static bool LacksOnlyFreePages(SafeFileHandle file, byte[] meta, int pageSize)
    {
        (ulong last, long length) = (U64(meta, LastPageAt), RandomAccess.GetLength(file));
        ulong written = (ulong)(length / pageSize);
        if (length % pageSize != 0 || last - written >= MaxUnwrittenPages || last >= int.MaxValue)
        {
            return false;
        }

        // The tree of free pages claims those that it lists. Its own pages are read, so they are in the file.
        LmdbPages pages = new(file, pageSize, (int)last + 1);
        try
        {
            pages.CheckTree(meta.AsSpan(FreeTreeAt, TreeLength), TreeKind.Free);
        }
        catch (InvalidDataException)
        {
            // The caller reports the short file, which is the cause.
            return false;
        }

        return Enumerable.Range((int)written, (int)(last - written) + 1).All(page => pages._seen[page]);
    }

    /// <summary>The last key of a meta page's tree of free pages; 0 for none, or a damaged way.</summary>
    private static ulong NewestFreedOf(SafeFileHandle file, byte[] meta, int pageSize)
    {
        ulong pages = (ulong)(RandomAccess.GetLength(file) / pageSize);
        ulong number = U64(meta, FreeTreeAt + RootAt);
        for (int depth = 0; depth < MaxDepth && number < pages; depth++)
        {
            byte[] page = Read(file, (long)number * pageSize, pageSize);
            int lower = U16(page, 12);
            int at = lower > PageHeader && lower <= pageSize ? U16(page, lower - 2) : pageSize;
            if (at + NodeHeader + sizeof(ulong) > pageSize || U16(page, 10) is not (BranchPage or LeafPage))
            {
                break;
            }

            if (U16(page, 10) == LeafPage)
            {
                return U64(page, at + NodeHeader);
            }

            number = U32(page, at) | ((ulong)U16(page, at + 4) << 32);
        }

        return 0;
    }

    internal static bool IsMeta(byte[] page) => U16(page, 10) == MetaPage && U32(page, PageHeader) == Magic;

    private static byte[] Read(SafeFileHandle file, long at, int length)
    {
        byte[] bytes = new byte[length];
        return RandomAccess.Read(file, bytes, at) == length
            ? bytes
            : throw new InvalidDataException($"it ends before byte {at + length}");
    }

    private static void Require(bool holds, ulong page, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidDataException($"page {page} {otherwise}");
        }
    }

    internal static int U16(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt16LittleEndian(bytes[at..]);

    internal static uint U32(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..]);

    internal static ulong U64(ReadOnlySpan<byte> bytes, int at) =>
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[at..]);

    private void CheckTree(ReadOnlySpan<byte> record, TreeKind kind)
    {
        (int flags, int depth, ulong entries, ulong root) =
            (U16(record, 4), U16(record, 6), U64(record, 32), U64(record, RootAt));
        Require(flags == (kind == TreeKind.Free ? IntegerKeys : 0), root, "is the root of a tree with wrong flags");
        Tree tree = new(kind);
        if (root != ulong.MaxValue)
        {
            Require(depth is > 0 and <= MaxDepth, root, "is the root of a tree with a wrong depth");
            CheckPage(tree, root, depth);
        }

        Require(tree.Entries == entries, root, "is the root of a tree with another number of records");
    }

    private void CheckPage(Tree tree, ulong number, int depth)
    {
        Claim(number);
        byte[] page = Read(_file, (long)number * _pageSize, _pageSize);
        (int lower, int upper) = (U16(page, 12), U16(page, 14));
        Require(
            U64(page, 0) == number && U16(page, 10) == (depth > 1 ? BranchPage : LeafPage)
                && lower > PageHeader && lower % 2 == 0 && lower <= upper && upper <= _pageSize,
            number,
            "has a wrong header");
        int used = 0;
        for (int pointer = PageHeader; pointer < lower; pointer += 2)
        {
            int at = U16(page, pointer);
            Require(at >= upper && at % 2 == 0 && at + NodeHeader <= _pageSize, number, "has a wrong offset");
            (uint size, int flags, int keyLength) = (U32(page, at), U16(page, at + 4), U16(page, at + 6));
            long length = NodeHeader + keyLength + (depth > 1 ? 0L : flags == OverflowNode ? sizeof(ulong) : size);
            Require(at + length <= _pageSize, number, "has a record that is too long");
            used += (int)(length + (length % 2));
            ReadOnlySpan<byte> key = page.AsSpan(at + NodeHeader, keyLength);
            if (depth > 1)
            {
                // The first key of a branch page is unused.
                Require(pointer == PageHeader || tree.Accept(key, isSeparator: true), number, "has keys out of order");
                CheckPage(tree, size | ((ulong)flags << 32), depth - 1);
            }
            else
            {
                Require(tree.Accept(key, isSeparator: false), number, "has keys out of order");
                CheckValue(tree, number, flags, size, page.AsSpan((at + NodeHeader + keyLength)..(at + (int)length)));
            }
        }

        Require(used == _pageSize - upper, number, "has records that do not add up");
    }

    private void CheckValue(Tree tree, ulong page, int flags, uint size, ReadOnlySpan<byte> data)
    {
        tree.Entries++;
        if (tree.Kind == TreeKind.Main)
        {
            Require(flags == TreeNode && size == TreeLength, page, "has a record that is no database");
            CheckTree(data, TreeKind.Named);
            return;
        }

        Require(flags is 0 or OverflowNode, page, "has a record with wrong flags");
        if (flags == OverflowNode)
        {
            ulong first = U64(data, 0);
            Claim(first);
            byte[] header = Read(_file, (long)first * _pageSize, PageHeader);
            uint count = U32(header, 12);
            Require(
                U64(header, 0) == first && U16(header, 10) == OverflowPage && size <= int.MaxValue
                    && (long)count * _pageSize >= PageHeader + (long)size,
                first,
                "has a wrong header");
            for (uint i = 1; i < count; i++)
            {
                Claim(first + i);
            }

            data = tree.Kind == TreeKind.Free ? Read(_file, ((long)first * _pageSize) + PageHeader, (int)size) : data;
        }

        if (tree.Kind == TreeKind.Free)
        {
            // A count, then the numbers of free pages.
            Require(data.Length >= 8 && U64(data, 0) < (ulong)data.Length / 8, page, "has a wrong list of free pages");
            for (int i = 1; i <= (int)U64(data, 0); i++)
            {
                Claim(U64(data, i * 8));
            }
        }
    }

    private void Claim(ulong page)
    {
        Require(page < (ulong)_seen.Length && !_seen[(int)page], page, "is used twice, or lies behind the end");
        _seen[(int)page] = true;
    }

    private enum TreeKind
    {
        Main,
        Named,
        Free,
    }

    private sealed class Tree(TreeKind kind)
    {
        private byte[] _last = [];
        private bool _mayRepeat;

        internal TreeKind Kind => kind;

        internal ulong Entries { get; set; }

        /// <summary>Whether a key follows the last one. The first record behind a separator may equal it.</summary>
        internal bool Accept(ReadOnlySpan<byte> key, bool isSeparator)
        {
            byte[] next = key.ToArray();
            if (kind == TreeKind.Free)
            {
                Array.Reverse(next);
            }

            int order = next.AsSpan().SequenceCompareTo(_last);
            bool follows = (order > 0 || (order == 0 && _mayRepeat)) && (kind != TreeKind.Free || key.Length == 8);
            (_last, _mayRepeat) = (next, isSeparator);
            return follows;
        }
    }
}
