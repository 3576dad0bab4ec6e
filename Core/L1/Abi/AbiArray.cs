using Cloud.Protocol.Primitives;

namespace Cloud.L1.Abi;

/// <summary>An array in an ABI encoding.</summary>
/// <param name="Count">Its length.</param>
/// <param name="Elements">The encoding from the first element on.</param>
internal readonly record struct AbiArray(int Count, Bytes Elements)
{
    private const int Word = 32;

    /// <summary>Finds the array that is the value at a place of a tuple; null where it does not fit the data.</summary>
    internal static AbiArray? At(Bytes tuple, int place)
    {
        Bytes array = Follow(tuple, place);
        AbiReader reader = new(array.Span);
        ulong count = reader.UInt64();
        return reader.Failed || count >= (ulong)(array.Length / Word)
            ? null
            : new AbiArray((int)count, new Bytes(array.Memory[Word..]));
    }

    /// <summary>The encoding of an element that has a dynamic size; empty where it is missing.</summary>
    internal Bytes Dynamic(int index) => Follow(Elements, index);

    private static Bytes Follow(Bytes tuple, int place)
    {
        AbiReader reader = new(tuple.Span[Math.Min(tuple.Length, place * Word)..]);
        ulong offset = reader.UInt64();
        return reader.Failed || offset > (ulong)tuple.Length ? default : new Bytes(tuple.Memory[(int)offset..]);
    }
}
