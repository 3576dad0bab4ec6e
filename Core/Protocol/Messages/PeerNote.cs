using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;

namespace Cloud.Protocol.Messages;

/// <summary>What a validator tells other installations. No contract knows its domain: it never costs stake.</summary>
/// <param name="Context">The rollup.</param>
/// <param name="Topic">What the note is about; see docs/internals/peers.md.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Epoch">The epoch of a committee that the signer is in.</param>
/// <param name="Round">Tells the notes of one topic and slot apart.</param>
/// <param name="Body">The content, which the topic defines.</param>
public sealed record PeerNote(SigningContext Context, byte Topic, ulong Slot, ulong Epoch, uint Round, Bytes Body)
    : IMessage<PeerNote>
{
    private const int Word = Hash256.Length;

    private static readonly Hash256 TypeHash =
        Keccak256.Hash("PeerNote(uint8 topic,uint64 slot,uint64 epoch,uint32 round,bytes body)"u8);

    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.PeerNote;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxCertificateLength + 256;

    /// <summary>The signature of <see cref="ToMessage"/>.</summary>
    public Signature Signature { get; init; }

    /// <inheritdoc/>
    public static Decoded<PeerNote> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>The note by EIP-712.</summary>
    /// <returns>What is signed.</returns>
    public TypedMessage ToMessage()
    {
        Span<byte> encoded = stackalloc byte[6 * Word];
        encoded.Clear();
        TypeHash.CopyTo(encoded);
        ReadOnlySpan<ulong> numbers = [Topic, Slot, Epoch, Round];
        for (int i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(encoded[(((i + 2) * Word) - sizeof(ulong))..], numbers[i]);
        }

        Keccak256.Hash(Body.Span).CopyTo(encoded[(5 * Word)..]);
        return SigningDomains.MessageOf(Context, Kind, Keccak256.Hash(encoded));
    }

    private static PeerNote? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        uint topic = fields.UInt32("topic");
        if (topic > byte.MaxValue)
        {
            fields.Refuse(new DecodeRefusal.OutOfRange("topic", topic));
        }

        ulong slot = fields.UInt64("slot");
        ulong epoch = fields.UInt64("epoch");
        uint round = fields.UInt32("round");
        Bytes body = fields.Bytes("body", MessageLimits.MaxCertificateLength);
        Signature signature = fields.Signature("signature");
        fields.End("message");
        return fields.Failed ? null : new(context, (byte)topic, slot, epoch, round, body) { Signature = signature };
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write((ulong)Topic);
        writer.Write(Slot);
        writer.Write(Epoch);
        writer.Write((ulong)Round);
        writer.Write(Body);
        writer.Write(Signature);
        writer.EndList(message);
    }
}
