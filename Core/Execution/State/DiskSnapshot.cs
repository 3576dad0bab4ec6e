using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cloud.Execution.State.Tries;
using Cloud.Storage.Rocks;

namespace Cloud.Execution.State;

/// <summary>A state's folder as it is at one moment, whatever is flattened meanwhile. Not thread-safe.</summary>
internal sealed class DiskSnapshot(DiskState disk) : IDisposable
{
    // In a key of an old value.
    private const int OwnerEnd = StateLayout.SegmentLength + Hash256.Length;

    private readonly RocksSnapshot _store = new(disk.Store);

    /// <summary>False for a check, which must see what the disk has.</summary>
    public bool UsesCache { get; init; } = true;

    /// <summary>Ends a long series of reads.</summary>
    public CancellationToken Token { get; init; }

    /// <summary>Before the first block, that of an empty block 0.</summary>
    public StateExtent Extent =>
        field ??= StateExtent.Read(_store.Get(StateLayout.Rest, StateLayout.Head)) ?? new(StateHead.Empty);

    private RocksCursor Leaves => field ??= _store.OpenCursor(StateLayout.Leaves);

    // Its end has one byte more than a key, and so is above the last key of a range.
    private RocksCursor Range => field ??= _store.OpenCursor(StateLayout.Leaves, LeafKey.Length + 1);

    private RocksCursor History => field ??= _store.OpenCursor(StateLayout.History);

    /// <inheritdoc cref="DiskState.Read"/>
    public byte[] Read(ulong block, in LeafKey key)
    {
        Require(block);
        byte[]? value = null;
        foreach (ulong segment in Extent.SegmentsAfter(block))
        {
            value ??= FindBefore(History, segment, in key, block);
        }

        Require(block);
        return value ?? _store.Get(StateLayout.Leaves, LeafKey.AsSpan(in key)) ?? [];
    }

    /// <summary>The state root of a block; null where the history lacks it.</summary>
    public Hash256? RootOf(ulong block) => Has(block)
        && _store.Get(StateLayout.History, StateLayout.RootOf(Extent.SegmentOf(block), block)) is { } root
            ? new Hash256(root)
            : null;

    /// <summary>The keys that a block above the oldest one has changed.</summary>
    public LeafKey[] KeysOf(ulong block) => MemoryMarshal.Cast<byte, LeafKey>(
        ReadHistory(block, StateLayout.KeysOf(Extent.SegmentOf(block), block))).ToArray();

    /// <summary>What one of those keys was before that block.</summary>
    public byte[] ValueBefore(ulong block, in LeafKey key) =>
        ReadHistory(block, StateLayout.ValueBefore(Extent.SegmentOf(block), in key, block));

    /// <summary>The next keys of an owner that the head or the history has, with their values after a block.</summary>
    /// <param name="block">The block.</param>
    /// <param name="owner">The hashed address; zero for the accounts.</param>
    /// <param name="after">The last key of the page before; null for none.</param>
    /// <param name="length">How many keys a page has, unless it is the last.</param>
    public List<Leaf> ReadPage(ulong block, in Hash256 owner, Hash256? after, int length)
    {
        Require(block);
        LeafKey last = new(owner, after ?? default);
        _ = Leaves.Seek(after is null ? LeafKey.AsSpan(in last) : [.. LeafKey.AsSpan(in last), 0]);
        (ulong Segment, RocksCursor Cursor)[] past =
            [.. Extent.SegmentsAfter(block).Select(segment => (segment, _store.OpenCursor(StateLayout.History)))];
        foreach ((ulong segment, RocksCursor cursor) in past)
        {
            _ = cursor.Seek(StateLayout.ValueBefore(segment, in last, after is null ? 0 : ulong.MaxValue));
        }

        byte[] ofHead = owner.ToArray();
        byte[][] ofPast = [.. past.Select(one => StateLayout.ValueBefore(one.Segment, in last, 0)[..OwnerEnd])];
        List<Leaf> page = [];
        while (page.Count < length && Least() is { } key)
        {
            byte[]? value = null;
            for (int i = 0; i < past.Length; i++)
            {
                if (KeyAt(past[i].Cursor, ofPast[i]) == key)
                {
                    value ??= FindBefore(past[i].Cursor, past[i].Segment, last with { Key = key }, block);
                    _ = past[i].Cursor.Seek(
                        StateLayout.ValueBefore(past[i].Segment, last with { Key = key }, ulong.MaxValue));
                }
            }

            if (KeyAt(Leaves, ofHead) == key)
            {
                value ??= Leaves.Value.ToArray();
                _ = Leaves.MoveNext();
            }

            page.Add(new Leaf(key, value));
        }

        Require(block);
        return page;

        Hash256? Least() => past.Select((one, i) => KeyAt(one.Cursor, ofPast[i])).Append(KeyAt(Leaves, ofHead)).Min();
    }

    /// <summary>Replaces the content of a list with the head's leaves below a place, or with the first ones.</summary>
    public void Fill(List<Leaf> leaves, in LeafKey place, int depth, int most)
    {
        Token.ThrowIfCancellationRequested();
        leaves.Clear();
        Span<byte> end = Range.End;
        end.Fill(0xff);
        ReadOnlySpan<byte> name = LeafKey.AsSpan(in place);
        name[..(Hash256.Length + ((depth + 1) / 2))].CopyTo(end);
        end[Hash256.Length + (depth / 2)] |= 0x0f;
        for (bool more = Range.Seek(name); more && leaves.Count < most; more = Range.MoveNext())
        {
            leaves.Add(new Leaf(new Hash256(Range.Key[Hash256.Length..]), Range.Value.ToArray()));
        }
    }

    /// <summary>Reads all leaves of the head.</summary>
    public long CountLeaves()
    {
        long count = 0;
        for (bool more = Leaves.Seek([0]); more; more = Leaves.MoveNext())
        {
            count++;
        }

        return count;
    }

    /// <summary>The last branch of a kind that was stored at a place, without its reference; null for none.</summary>
    public TrieBranch? FindBranch(in LeafKey place, int depth, bool isUpper) =>
        _store.Get(StateLayout.Rest, StateLayout.Branch(in place, depth, isUpper)) is not { } stored ? null
        : stored.Length == Unsafe.SizeOf<BranchRecord>() ? new(depth, MemoryMarshal.Read<BranchRecord>(stored))
        : throw new StateCorruptException($"A branch's record has {stored.Length} bytes.");

    public TrieBranch? FindCached(in LeafKey place, int depth, in NodeReference reference) =>
        UsesCache ? disk.Branches.Find(disk.PlaceOf(in place, depth), depth, in reference) : null;

    /// <remarks>Only a commit stores an upper branch, because this snapshot may be of an older block.</remarks>
    public void Cache(in LeafKey place, TrieBranch branch, bool isOnDisk) =>
        disk.Cache(in place, branch, isOnDisk || branch.IsUpper);

    public void Dispose() => _store.Dispose();

    /// <summary>The hashed key behind a prefix, if the cursor's key has that.</summary>
    private static Hash256? KeyAt(RocksCursor cursor, ReadOnlySpan<byte> prefix) =>
        cursor.Key is var key && key.StartsWith(prefix) ? new Hash256(key.Slice(prefix.Length, Hash256.Length)) : null;

    /// <summary>What the first change after a block has replaced; null if the segment has no such change.</summary>
    private static byte[]? FindBefore(RocksCursor history, ulong segment, in LeafKey key, ulong block)
    {
        ReadOnlySpan<byte> name = StateLayout.ValueBefore(segment, in key, block + 1);
        return history.Seek(name) && history.Key.StartsWith(name[..^sizeof(ulong)]) ? history.Value.ToArray() : null;
    }

    /// <summary>A snapshot does not keep the files of expired segments, so a read asks again when it is done.</summary>
    private bool Has(ulong block) => block <= Extent.Head.BlockNumber && block >= Oldest;

    private ulong Oldest => Math.Max(Extent.Head.OldestBlock, disk.Extent?.Head.OldestBlock ?? 0);

    private byte[] ReadHistory(ulong block, byte[] name)
    {
        Token.ThrowIfCancellationRequested();
        byte[]? value = _store.Get(StateLayout.History, name);
        Require(block);
        return value ?? throw new StateCorruptException($"The history of block {block} is not whole.");
    }

    private void Require(ulong block)
    {
        if (!Has(block))
        {
            throw new StateUnavailableException(block, Oldest);
        }
    }
}
