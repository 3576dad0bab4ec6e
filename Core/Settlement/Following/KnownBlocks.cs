using System.Collections.Immutable;
using Cloud.Execution.Evm;

namespace Cloud.Settlement.Following;

/// <summary>Hashes for BLOCKHASH, as far back as a block on the oldest followed checkpoint can ask.</summary>
internal sealed class KnownBlocks : IBlockHashes
{
    /// <summary>How many blocks back BLOCKHASH reaches.</summary>
    private const ulong Reach = 256;

    private readonly Dictionary<ulong, Hash256> _hashes = [];
    private ulong _oldest;

    public Hash256 GetBlockHash(ulong number) =>
        _hashes.TryGetValue(number, out Hash256 hash) ? hash : throw new AncestorUnavailableException(number);

    public void Add(ulong number, in Hash256 hash) => _hashes[number] = hash;

    public void Reset(ulong newest, ImmutableArray<Hash256> hashes)
    {
        _hashes.Clear();
        _oldest = newest + 1 - (ulong)hashes.Length;
        for (int i = 0; i < hashes.Length; i++)
        {
            _hashes[_oldest + (ulong)i] = hashes[i];
        }
    }

    /// <summary>Whether it has all hashes that a child of a block can ask for.</summary>
    public bool Serves(ulong parent) => _oldest <= OldestFor(parent);

    /// <summary>Forgets what no descendant of a block can ask for.</summary>
    public void KeepFor(ulong parent)
    {
        for (; _oldest < OldestFor(parent); _oldest++)
        {
            _hashes.Remove(_oldest);
        }
    }

    /// <summary>All hashes up to a block, oldest first.</summary>
    public Hash256[] EndingWith(ulong newest) =>
        [.. Enumerable.Range(0, (int)(newest + 1 - _oldest)).Select(i => _hashes[_oldest + (ulong)i])];

    private static ulong OldestFor(ulong parent) => parent + 1 - Math.Min(parent + 1, Reach);
}
