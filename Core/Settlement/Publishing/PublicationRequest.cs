using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Publishing;

/// <summary>A checkpoint to post.</summary>
/// <param name="Payload">What its transaction is made of, with the signature of header and blobs.</param>
/// <param name="BlobsHash">What is signed beside the header; see <see cref="CheckpointRecord.HashOfBlobs"/>.</param>
/// <param name="NotBefore">Time of L1, Unix seconds, from which the contract takes it: the start of its slot.</param>
/// <param name="Deadline">Time of L1, Unix seconds, from which the contract refuses it.</param>
public sealed record PublicationRequest(PublicationPayload Payload, Hash256 BlobsHash, ulong NotBefore, ulong Deadline)
{
    /// <summary>The checkpoint.</summary>
    public CheckpointHeader Header => Payload.Header;

    /// <summary>What L1 wants signed: by the slot's proposer, or with a lock by any validator, who answers for the blobs.</summary>
    /// <param name="context">The rollup.</param>
    /// <returns>The message.</returns>
    public TypedMessage MessageFor(in SigningContext context) => TypedMessage.Of(RollupDigests.Publication(context.ChainId, context.Rollup, Header.Slot, Header.Hash, BlobsHash));

    /// <summary>The digest of <see cref="MessageFor"/>.</summary>
    /// <param name="context">The rollup.</param>
    /// <returns>The digest.</returns>
    public Hash256 DigestFor(in SigningContext context) => MessageFor(context).Digest;

    /// <summary>The same with a signature.</summary>
    /// <param name="signature">Of <see cref="DigestFor"/>.</param>
    /// <returns>What can be queued.</returns>
    public PublicationRequest With(in Signature signature) => this with { Payload = Payload with { Signature = CompactSignature.From(signature) } };

    /// <summary>The form in which it travels to whoever publishes.</summary>
    /// <returns>RLP.</returns>
    public byte[] Encode()
    {
        byte[] payload = Payload.Encode();
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(BlobsHash);
        writer.Write(NotBefore);
        writer.Write(Deadline);
        writer.WriteRaw(payload);
        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> gave.</summary>
    /// <param name="encoded">Any bytes.</param>
    /// <returns>The request; null for other bytes.</returns>
    public static PublicationRequest? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader reader = new(encoded);
        return reader.TryReadList(out RlpReader fields) && reader.TryEnd() && fields.TryReadHash256(out Hash256 blobsHash) && fields.TryReadUInt64(out ulong notBefore)
            && fields.TryReadUInt64(out ulong deadline) && fields.TryReadItem(out ReadOnlySpan<byte> payload) && fields.TryEnd() && PublicationPayload.Decode(payload) is { } read
            ? new PublicationRequest(read, blobsHash, notBefore, deadline)
            : null;
    }
}
