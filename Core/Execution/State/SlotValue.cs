using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.State;

/// <summary>A slot's value as it is stored: big-endian without leading zeros, so zero is empty.</summary>
internal static class SlotValue
{
    public static byte[] ToStored(in UInt256 value)
    {
        Span<byte> bytes = stackalloc byte[UInt256.Length];
        value.WriteBigEndian(bytes);
        return bytes[^value.ByteLength..].ToArray();
    }

    public static UInt256 Read(ReadOnlySpan<byte> stored) => stored.Length <= UInt256.Length
        ? UInt256.FromBigEndian(stored)
        : throw new StateCorruptException($"A slot's record has {stored.Length} bytes.");
}
