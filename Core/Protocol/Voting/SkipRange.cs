using System.Buffers.Binary;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Voting;

/// <summary>The views from one on, to the end of a slot, in which a member commits nothing.</summary>
/// <param name="From">The first view.</param>
/// <param name="To">The last slot.</param>
/// <param name="IsStandIn">Whether the member cannot know that it has committed none. No contract judges these.</param>
internal readonly record struct SkipRange(ViewId From, ulong To, bool IsStandIn)
{
    private const int Word = Hash256.Length;

    private static readonly Hash256 SkipType = Keccak256.Hash("Skip(uint64 slot,uint32 index,uint64 toSlot)"u8);

    private static readonly Hash256 StandInType = Keccak256.Hash("StandIn(uint64 slot,uint32 index,uint64 toSlot)"u8);

    internal Duty Duty => Duty.Skip(To, IsStandIn);

    internal bool Covers(ViewId from, ulong to) => From <= from && To >= to;

    internal TypedMessage MessageOf(SigningContext context)
    {
        Span<byte> encoded = stackalloc byte[4 * Word];
        encoded.Clear();
        (IsStandIn ? StandInType : SkipType).CopyTo(encoded);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((2 * Word) - sizeof(ulong))..], From.Slot);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((3 * Word) - sizeof(ulong))..], From.Index);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[((4 * Word) - sizeof(ulong))..], To);
        return SigningDomains.MessageOf(context, Duty.Kind, Keccak256.Hash(encoded));
    }
}
