using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.State;

/// <summary>Tells for most keys at once that no layer between a view and the disk has them, so that reads need not ask each layer.</summary>
/// <remarks>A block changes little of what its parent's filter says: parts of 512 bytes are shared until they change. One thread may add keys while others read.</remarks>
internal sealed class LayerFilter
{
    private const int Bits = 1 << 18;
    private const int PartBits = 1 << 12;

    private static readonly ulong[] Empty = new ulong[PartBits / 64];

    private readonly ulong[][] _parts;

    // A bit for each part that is this filter's own.
    private ulong _own;

    public LayerFilter()
    {
        _parts = new ulong[Bits / PartBits][];
        Array.Fill(_parts, Empty);
    }

    public LayerFilter(LayerFilter parent) => _parts = (ulong[][])parent._parts.Clone();

    // Hash codes are seeded for each process, so that nobody outside can make keys collide.
    public static ulong KeyOf(in Address address) => Mix((uint)address.GetHashCode());

    public static ulong KeyOf(in Hash256 codeHash) => Mix((uint)codeHash.GetHashCode());

    /// <summary>Key of everything that an account stores: set where all of it is cleared.</summary>
    public static ulong ClearedKeyOf(ulong addressKey) => Mix(addressKey ^ 0x9e3779b97f4a7c15);

    public static ulong KeyOf(ulong addressKey, in UInt256 slot) => Mix(addressKey + (uint)slot.GetHashCode() + 1);

    public void Add(ulong key)
    {
        Set((uint)key % Bits);
        Set((uint)(key >> 32) % Bits);
    }

    public bool MayContain(ulong key) => IsSet((uint)key % Bits) && IsSet((uint)(key >> 32) % Bits);

    private void Set(uint bit)
    {
        uint part = bit / PartBits;
        if ((_own & (1UL << (int)part)) == 0)
        {
            _own |= 1UL << (int)part;
            _parts[part] = (ulong[])_parts[part].Clone();
        }

        _parts[part][(bit % PartBits) >> 6] |= 1UL << (int)(bit & 63);
    }

    private bool IsSet(uint bit) => (_parts[bit / PartBits][(bit % PartBits) >> 6] & (1UL << (int)(bit & 63))) != 0;

    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
        value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
        return value ^ (value >> 31);
    }
}
