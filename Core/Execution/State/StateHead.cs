using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;

namespace Cloud.Execution.State;

/// <summary>Which block the disk is at.</summary>
internal readonly record struct StateHead(ulong BlockNumber, Hash256 StateRoot, Hash256 BlockHash, ulong OldestBlock)
{
    public const int Length = 8 + 32 + 32 + 8;

    /// <summary>Of a state without any block.</summary>
    public static StateHead Empty => new(0, Keccak256.OfEmptyRlpString, default, 0);

    public static StateHead Read(ReadOnlySpan<byte> stored) => stored.Length == Length
        ? new StateHead(
            BinaryPrimitives.ReadUInt64BigEndian(stored),
            new Hash256(stored.Slice(8, 32)),
            new Hash256(stored.Slice(40, 32)),
            BinaryPrimitives.ReadUInt64BigEndian(stored[72..]))
        : throw new StateCorruptException($"The record of the head has {stored.Length} bytes and needs {Length}.");

    public byte[] ToStored()
    {
        Span<byte> destination = stackalloc byte[Length];
        BinaryPrimitives.WriteUInt64BigEndian(destination, BlockNumber);
        StateRoot.CopyTo(destination[8..]);
        BlockHash.CopyTo(destination[40..]);
        BinaryPrimitives.WriteUInt64BigEndian(destination[72..], OldestBlock);
        return destination.ToArray();
    }
}
