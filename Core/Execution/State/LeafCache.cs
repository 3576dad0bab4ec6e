using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cloud.Execution.State;

/// <summary>The leaves that all states of the process have read last. Thread-safe.</summary>
/// <remarks>
/// The mempool, the builder, the second execution and the address index read the same leaves within a second, and a
/// read from the store takes over 10 µs. A key has one place, so a collision only costs a read.
/// </remarks>
internal static class LeafCache
{
    // 6 MiB, for the leaves of about 5,000 transactions.
    private const int Places = 1 << 15;

    private static readonly Entry[] Entries = new Entry[Places];
    private static readonly Lock Gate = new();

    /// <returns>Null if it is not here; empty if the state has no such leaf.</returns>
    public static byte[]? Find(in Version version, in LeafKey key)
    {
        lock (Gate)
        {
            ref Entry entry = ref At(in version, in key);
            return entry.Version == version && entry.Key == key ? entry.Value[..entry.Length].ToArray() : null;
        }
    }

    public static void Put(in Version version, in LeafKey key, ReadOnlySpan<byte> value)
    {
        lock (Gate)
        {
            ref Entry entry = ref At(in version, in key);
            if (value.TryCopyTo(entry.Value))
            {
                (entry.Version, entry.Key, entry.Length) = (version, key, (byte)value.Length);
            }
        }
    }

    private static ref Entry At(in Version version, in LeafKey key)
    {
        ReadOnlySpan<int> words = MemoryMarshal.Cast<byte, int>(LeafKey.AsSpan(in key));
        return ref Entries[(words[0] ^ words[^1] ^ version.State) & (Places - 1)];
    }

    /// <summary>One content of one state's disk.</summary>
    /// <param name="State">The state's number, from 1.</param>
    /// <param name="Commits">How many commits it has had. An undone block can come again with other leaves.</param>
    /// <param name="Block">Its head.</param>
    internal readonly record struct Version(int State, long Commits, ulong Block);

    private struct Entry
    {
        public Version Version;
        public LeafKey Key;
        public byte Length;
        public Stored Value;
    }

    /// <summary>Room for the longest account: a nonce, a balance, their lengths and two hashes.</summary>
    [InlineArray(107)]
    private struct Stored
    {
        private byte _first;
    }
}
