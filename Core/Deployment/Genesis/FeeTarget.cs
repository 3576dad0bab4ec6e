using System.Buffers.Binary;
using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Genesis;

/// <summary>
/// The base fee that a proposer asks for the next block, as it stands in a header's extraData: the version byte 1, then
/// wei as 8 bytes, big-endian. A consensus format.
/// </summary>
public static class FeeTarget
{
    private const byte Version = 1;
    private const int Length = 1 + sizeof(ulong);

    /// <summary>Writes a target.</summary>
    /// <param name="wei">The base fee to move to.</param>
    /// <returns>The extraData.</returns>
    public static Bytes Encode(ulong wei)
    {
        byte[] extraData = new byte[Length];
        extraData[0] = Version;
        BinaryPrimitives.WriteUInt64BigEndian(extraData.AsSpan(1), wei);
        return extraData;
    }

    /// <summary>Reads a target.</summary>
    /// <param name="extraData">Of any header.</param>
    /// <returns>Wei; null where the bytes are no target, as in block 0.</returns>
    public static ulong? Decode(Bytes extraData) => extraData.Span is [Version, ..] && extraData.Length == Length
        ? BinaryPrimitives.ReadUInt64BigEndian(extraData.Span[1..])
        : null;
}
