using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Messages;

/// <summary>A quorum of attestations of one checkpoint.</summary>
/// <param name="Context">The rollup.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Attestation">What the signatures say.</param>
/// <param name="CheckpointHash">The checkpoint, <see cref="CheckpointHeader.Hash"/>.</param>
/// <param name="Signers">Who signed.</param>
public sealed record CheckpointCertificate(
    SigningContext Context, ulong Slot, AttestationKind Attestation, Hash256 CheckpointHash, SignerSet Signers)
    : VotingMessage, IMessage<CheckpointCertificate>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.CheckpointCertificate;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxCertificateLength;

    /// <summary>The blobs that lock votes name; null for other attestations, and where locks name none.</summary>
    public DataCertificate? Data { get; init; }

    /// <summary>What the members signed.</summary>
    public Statement Statement => new(Duty.CheckpointAttestation(Slot, Attestation), CheckpointHash);

    internal override ulong CommitteeSlot => Slot;

    /// <inheritdoc/>
    public static Decoded<CheckpointCertificate> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public override byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>Checks the certificate against a committee.</summary>
    /// <param name="domains">The rollup.</param>
    /// <param name="committee">The committee of the slot's epoch.</param>
    /// <returns>The outcome.</returns>
    public CertificateCheck Check(SigningDomains domains, Committee committee)
    {
        ArgumentNullException.ThrowIfNull(domains);
        if (Context != domains.Context)
        {
            return new CertificateCheck.ForeignContext(Context);
        }

        CertificateCheck votes = Signers.Check(domains, Statement, committee);
        return votes is CertificateCheck.Valid && Data is { } data
            ? data.Check(domains, Slot, CheckpointHash, committee)
            : votes;
    }

    internal static CheckpointCertificate? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        FieldReader position = fields.List("payload");
        ulong slot = position.UInt64("slot");
        AttestationKind kind = position.AttestationKind("attestation", mayBePrefix: true);
        Hash256 hash = position.Hash("checkpointHash");
        position.End("payload");
        SignerSet? signers = SignerSet.Read(ref fields);
        DataCertificate? data = kind == AttestationKind.Locked ? DataCertificate.ReadIfPresent(ref fields) : null;
        fields.End("message");
        return fields.Failed ? null : new CheckpointCertificate(context, slot, kind, hash, signers!) { Data = data };
    }

    internal void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        int position = writer.BeginList();
        writer.Write(Slot);
        writer.Write((ulong)Attestation);
        writer.Write(CheckpointHash);
        writer.EndList(position);
        Signers.Write(writer);
        Data?.Write(writer);
        writer.EndList(message);
    }
}
