using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Gossiping;

/// <summary>A member's answer to a <see cref="BatchOffer"/>. Only a node that has the offer can check it.</summary>
/// <param name="Offer">The offer's position.</param>
/// <param name="Hash">The hash of its batch or list.</param>
/// <param name="Signed">The member's signature for the certificate.</param>
/// <param name="Share">Its BLS share, or empty. A relay that spoils it only makes the certificate longer.</param>
internal sealed record BatchReceipt(GossipKey Offer, Hash256 Hash, byte[] Signed, byte[] Share) : IMessage
{
    /// <summary>Null if the bytes are none.</summary>
    internal static BatchReceipt? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader fields = new(encoded);
        return fields.TryReadUInt64(out ulong slot) && fields.TryReadInt32(out int kind)
            && fields.TryReadInt32(out int round)
            && fields.TryReadExactly(Address.Length, out ReadOnlySpan<byte> producer)
            && fields.TryReadHash256(out Hash256 hash)
            && fields.TryReadExactly(Signature.EncodedLength, out ReadOnlySpan<byte> signature)
            && fields.TryReadString(out ReadOnlySpan<byte> share) && share.Length is 0 or BlsSignatures.SignatureLength
            && fields.TryEnd()
                ? new(
                    new(GossipTopic.BatchOffer, slot, (uint)kind, (uint)round) { Producer = new Address(producer) },
                    hash, signature.ToArray(), share.ToArray())
                : null;
    }

    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        writer.Write(Offer.Slot);
        writer.Write((ulong)Offer.Chunk);
        writer.Write((ulong)Offer.Index);
        writer.Write(Offer.Producer);
        writer.Write(Hash);
        writer.Write(Signed.AsSpan());
        writer.Write(Share.AsSpan());
        return writer.ToArray();
    }
}
