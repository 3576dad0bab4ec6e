using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>One member's signed skip or stand-in. Ranges differ, so a quorum of them stays a set of messages.</summary>
internal sealed record Skip(SigningContext Context, SkipRange Range, Signature Signature)
    : VotingMessage, IMessage<Skip>
{
    public static MessageKind Kind => MessageKind.Skip;

    public static int MaxLength => MessageLimits.MaxAttestationLength;

    internal override ulong CommitteeSlot => Range.To;

    public static Decoded<Skip> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    public override byte[] Encode() => MessageWriting.ToArray(Write);

    private static Skip? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        ViewId from = new(fields.UInt64("slot"), fields.UInt32("index"));
        (ulong to, ulong kind) = (fields.UInt64("toSlot"), fields.UInt64("skipKind"));
        if (kind > (ulong)SkipKind.StandIn)
        {
            fields.Refuse(new DecodeRefusal.OutOfRange("skipKind", kind));
        }

        Signature signature = fields.Signature("signature");
        fields.End("message");
        return fields.Failed ? null : new Skip(context, new SkipRange(from, to, (SkipKind)kind), signature);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write(Range.From.Slot);
        writer.Write((ulong)Range.From.Index);
        writer.Write(Range.To);
        writer.Write((ulong)Range.Kind);
        writer.Write(Signature);
        writer.EndList(message);
    }
}
