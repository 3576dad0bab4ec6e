using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>A validator's key for aggregates, with what makes it safe to use.</summary>
/// <param name="Context">The rollup.</param>
/// <param name="Validator">Whose it is.</param>
/// <param name="PublicKey">48 bytes.</param>
/// <param name="Possession">Proof that its secret is known. Without it whoever chose a key last could make aggregates that others never signed.</param>
/// <param name="Signature">Of the validator's own key, on <see cref="MessageOf"/>.</param>
public sealed record BlsKey(SigningContext Context, Address Validator, Bytes PublicKey, Bytes Possession, Signature Signature) : IMessage<BlsKey>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.BlsKey;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxAttestationLength;

    /// <summary>What a validator signs to call a key its own.</summary>
    public static TypedMessage MessageOf(SigningContext context, Bytes publicKey) =>
        SigningDomains.MessageOf(context, Kind, Keccak256.Hash([.. Keccak256.Hash("BlsKey(bytes publicKey)"u8).ToArray(), .. Keccak256.Hash(publicKey.Span).ToArray()]));

    /// <inheritdoc/>
    public static Decoded<BlsKey> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>Checks the key, the proof and the validator's signature.</summary>
    public bool TryVerify(SigningDomains domains, out BlsPublicKey key) =>
        BlsPublicKey.Decode(PublicKey.Span, out key) == BlsFault.None
        && domains.TryRecover(MessageOf(domains.Context, PublicKey).Digest, Signature, out Address signer) && signer == Validator
        && BlsSignatures.VerifyPossession(in key, Possession.Span) == BlsFault.None;

    private static BlsKey? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        BlsKey key = new(
            context, fields.Address("validator"), fields.Bytes("publicKey", BlsPublicKey.EncodedLength), fields.Bytes("possession", BlsSignatures.SignatureLength), fields.Signature("signature"));
        fields.End("message");
        return fields.Failed ? null : key;
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write(Validator);
        writer.Write(PublicKey);
        writer.Write(Possession);
        writer.Write(Signature);
        writer.EndList(message);
    }
}
