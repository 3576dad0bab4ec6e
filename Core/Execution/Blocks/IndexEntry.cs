using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.Blocks;

/// <summary>
/// An entry of the transaction index as it is stored: the hash, then 8 bytes in the machine's order with the block's
/// number above 20 bits of index. Entries are kept in sorted arrays.
/// </summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly struct IndexEntry(Hash256 hash, TransactionPlace place) : IComparable<IndexEntry>
{
    internal const int Length = Hash256.Length + sizeof(ulong);
    private const int IndexBits = 20;

    internal readonly Hash256 Hash = hash;
    private readonly ulong _place = (place.BlockNumber << IndexBits) | (uint)place.Index;

    internal TransactionPlace Place => new(_place >> IndexBits, (int)(_place & ((1 << IndexBits) - 1)));

    public int CompareTo(IndexEntry other) =>
        Hash.CompareTo(other.Hash) is var order and not 0 ? order : _place.CompareTo(other._place);

    internal static ReadOnlySpan<IndexEntry> Of(ReadOnlySpan<byte> stored) =>
        MemoryMarshal.Cast<byte, IndexEntry>(stored);

    /// <summary>The first 64 bits of a hash.</summary>
    internal static ulong LeadOf(in Hash256 hash) => BinaryPrimitives.ReadUInt64BigEndian(Hash256.AsSpan(in hash));

    /// <summary>Merges sorted entries into a sorted array that begins with room for them.</summary>
    internal static void Merge(ReadOnlySpan<IndexEntry> older, Span<IndexEntry> run)
    {
        int at = 0;
        int newer = older.Length;
        foreach (ref readonly IndexEntry entry in older)
        {
            while (newer < run.Length && run[newer].CompareTo(entry) < 0)
            {
                run[at++] = run[newer++];
            }

            run[at++] = entry;
        }
    }

    /// <summary>Finds the newest place of a hash.</summary>
    /// <remarks>
    /// The search begins where evenly spread hashes would have it, so it reads few pages. It takes at most twice the
    /// steps of a bisection.
    /// </remarks>
    /// <param name="stored">Is at sorted entries. Only the two that decide the result are checked.</param>
    /// <param name="sharedBits">How many leading bits all their hashes have in common, 0 to 32.</param>
    /// <param name="hash">The transaction.</param>
    /// <param name="place">Its place; the default where the result is false.</param>
    internal static bool TryFind(
        LmdbCursor stored, int sharedBits, in Hash256 hash, out TransactionPlace place)
    {
        ReadOnlySpan<IndexEntry> run = Of(stored.UncheckedValue);
        int low = (int)Math.BigMul(LeadOf(in hash) << sharedBits, (ulong)run.Length, out _);
        int high = low;
        for (int step = 64; low > 0 && run[low - 1].Hash > hash; step *= 2)
        {
            (low, high) = (Math.Max(0, low - step), low);
        }

        for (int step = 64; high < run.Length && run[high].Hash <= hash; step *= 2)
        {
            (low, high) = (high, Math.Min(run.Length, high + step));
        }

        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = run[middle].Hash > hash ? (low, middle) : (middle + 1, high);
        }

        stored.CheckValue(Math.Max(0, low - 1) * Length, (low + 1) * Length);
        bool found = low > 0 && run[low - 1].Hash == hash;
        place = found ? run[low - 1].Place : default;
        return found;
    }
}
