using System.Buffers.Binary;
using System.Numerics;

namespace Cloud.Storage;

/// <summary>CRC-32C (Castagnoli, RFC 3720 appendix B.4).</summary>
public static class Crc32C
{
    /// <summary>Computes a checksum.</summary>
    /// <param name="bytes">The data.</param>
    /// <param name="before">The checksum of the data that precedes it; 0 for none.</param>
    /// <returns>The checksum of both.</returns>
    public static uint Of(ReadOnlySpan<byte> bytes, uint before = 0)
    {
        uint crc = ~before;
        while (bytes.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (byte b in bytes)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return ~crc;
    }
}
