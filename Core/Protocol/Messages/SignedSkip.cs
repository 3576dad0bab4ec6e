using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;

namespace Cloud.Protocol.Messages;

/// <summary>A member's word that it commits nothing from a view to the end of a slot, as evidence.</summary>
/// <param name="Slot">Slot of the first view.</param>
/// <param name="Index">Index of the first view.</param>
/// <param name="ToSlot">The last slot.</param>
/// <param name="Signature">Its signature. That of a stand-in or an unbonded skip recovers to another key.</param>
internal sealed record SignedSkip(ulong Slot, uint Index, ulong ToSlot, Signature Signature)
{
    private const int Word = Hash256.Length;

    private static readonly Hash256 SkipType = Keccak256.Hash("Skip(uint64 slot,uint32 index,uint64 toSlot)"u8);

    private static readonly Hash256 StandInType = Keccak256.Hash("StandIn(uint64 slot,uint32 index,uint64 toSlot)"u8);

    private static readonly Hash256 UnbondedType =
        Keccak256.Hash("UnbondedSkip(uint64 slot,uint32 index,uint64 toSlot)"u8);

    /// <summary>What a member signs for a skip, or for a stand-in. The contract knows only the bonded skip.</summary>
    internal static TypedMessage MessageOf(SigningContext context, ulong slot, uint index, ulong toSlot, SkipKind kind)
    {
        bool isStandIn = kind == SkipKind.StandIn;
        Span<byte> encoded = stackalloc byte[4 * Word];
        encoded.Clear();
        (isStandIn ? StandInType : kind == SkipKind.Unbonded ? UnbondedType : SkipType).CopyTo(encoded);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((2 * Word) - sizeof(ulong))..], slot);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((3 * Word) - sizeof(ulong))..], index);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((4 * Word) - sizeof(ulong))..], toSlot);
        return SigningDomains.MessageOf(context, Duty.Skip(toSlot, isStandIn).Kind, Keccak256.Hash(encoded));
    }

    internal bool Covers(ulong slot, uint index) => (Slot, Index).CompareTo((slot, index)) <= 0 && slot <= ToSlot;
}
