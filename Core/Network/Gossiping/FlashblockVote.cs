using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Gossiping;

/// <summary>A member's attestation of a chunk up to a flashblock. The producer is the slot's proposer.</summary>
internal sealed record FlashblockVote(ulong Slot, uint Chunk, uint Index, Hash256 BlockHash, byte[] Signed) : IMessage
{
    /// <summary>Null if the bytes are none.</summary>
    internal static FlashblockVote? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader fields = new(encoded);
        return fields.TryReadUInt64(out ulong slot) && fields.TryReadInt32(out int chunk)
            && fields.TryReadInt32(out int index) && fields.TryReadHash256(out Hash256 block)
            && fields.TryReadExactly(Signature.EncodedLength, out ReadOnlySpan<byte> signature) && fields.TryEnd()
                ? new(slot, (uint)chunk, (uint)index, block, signature.ToArray())
                : null;
    }

    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        writer.Write(Slot);
        writer.Write((ulong)Chunk);
        writer.Write((ulong)Index);
        writer.Write(BlockHash);
        writer.Write(Signed.AsSpan());
        return writer.ToArray();
    }
}
