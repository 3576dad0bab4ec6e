using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>A quorum's votes or commits for a proposal.</summary>
/// <remarks>
/// A member commits only what has its votes, so a certificate of commits also serves as one of votes.
/// </remarks>
internal sealed record ViewCertificate(SigningContext Context, bool IsCommit, Proposal Proposal, SignerSet Signers)
    : VotingMessage, IMessage<ViewCertificate>
{
    public static MessageKind Kind => MessageKind.ViewCertificate;

    public static int MaxLength => MessageLimits.MaxCertificateLength;

    internal ViewId View => Proposal.View;

    internal override ulong CommitteeSlot => View.Slot;

    public static Decoded<ViewCertificate> Decode(ReadOnlySpan<byte> encoded) =>
        FieldReader.Decode(encoded, MaxLength, Read);

    public override byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>Checks the signatures against the committee of its slot.</summary>
    internal CertificateCheck Check(SigningDomains domains, Committee committee)
    {
        AttestationKind kind = IsCommit ? AttestationKind.Commit : AttestationKind.Vote;
        return Context != domains.Context
            ? new CertificateCheck.ForeignContext(Context)
            : Signers.Check(domains, Proposal.StatementOf(kind, committee.ProposerAt(View.Slot)), committee);
    }

    /// <summary>Whether it is of the same view as another, and says at least as much.</summary>
    internal bool Implies(ViewCertificate other) => View == other.View && (IsCommit || !other.IsCommit);

    private static ViewCertificate? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        bool isCommit = fields.Boolean("commit");
        Proposal? proposal = Proposal.Read(ref fields);
        SignerSet? signers = SignerSet.Read(ref fields);
        fields.End("message");
        return fields.Failed ? null : new ViewCertificate(context, isCommit, proposal!, signers!);
    }

    private void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        writer.Write(IsCommit ? 1UL : 0UL);
        Proposal.Write(writer);
        Signers.Write(writer);
        writer.EndList(message);
    }
}
