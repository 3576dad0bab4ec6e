using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>One member's vote or commit. The vote of the slot's proposer is also its proposal.</summary>
/// <remarks>It carries the proposal, so no tally waits for another message before it can count this one.</remarks>
internal sealed record Ballot(SigningContext Context, bool IsCommit, Proposal Proposal, Signature Signature)
    : VotingMessage, IMessage<Ballot>
{
    public static MessageKind Kind => MessageKind.Ballot;

    public static int MaxLength => MessageLimits.MaxCertificateLength;

    internal AttestationKind Attestation => IsCommit ? AttestationKind.Commit : AttestationKind.Vote;

    internal override ulong CommitteeSlot => Proposal.View.Slot;

    public static Decoded<Ballot> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    public override byte[] Encode() => MessageWriting.ToArray(Write);

    private static Ballot? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        bool isCommit = fields.Boolean("commit");
        Proposal? proposal = Proposal.Read(ref fields);
        Signature signature = fields.Signature("signature");
        fields.End("message");
        return fields.Failed ? null : new Ballot(context, isCommit, proposal!, signature);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write(IsCommit ? 1UL : 0UL);
        Proposal.Write(writer);
        writer.Write(Signature);
        writer.EndList(message);
    }
}
