using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Messages;

/// <summary>A quorum's votes to lock a checkpoint: whoever has it may have the checkpoint put on L1, also after its slot.</summary>
/// <remarks>Each vote is a <see cref="CheckpointAttestation"/> of the kind <see cref="AttestationKind.Locked"/>.</remarks>
/// <param name="Context">The rollup.</param>
/// <param name="Checkpoint">What is locked.</param>
/// <param name="Signers">Who voted.</param>
public sealed record LockCertificate(SigningContext Context, CheckpointHeader Checkpoint, SignerSet Signers)
    : VotingMessage, IMessage<LockCertificate>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.LockCertificate;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxCertificateLength;

    /// <summary>The quorum that names the blobs; null for a lock whose votes named none.</summary>
    public DataCertificate? Data { get; init; }

    /// <summary>What the members signed.</summary>
    public Statement Statement => new(Duty.CheckpointAttestation(Checkpoint.Slot, AttestationKind.Locked), Checkpoint.Hash);

    internal override ulong CommitteeSlot => Checkpoint.Slot;

    /// <inheritdoc/>
    public static Decoded<LockCertificate> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public override byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>Checks the votes against a committee.</summary>
    /// <param name="domains">The rollup.</param>
    /// <param name="committee">The committee of the checkpoint's epoch.</param>
    /// <returns>The outcome.</returns>
    public CertificateCheck Check(SigningDomains domains, Committee committee) =>
        new CheckpointCertificate(Context, Checkpoint.Slot, AttestationKind.Locked, Checkpoint.Hash, Signers)
        {
            Data = Data,
        }.Check(domains, committee);

    internal static LockCertificate? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        CheckpointHeader? checkpoint = CheckpointHeader.Read(ref fields);
        SignerSet? signers = SignerSet.Read(ref fields);
        DataCertificate? data = DataCertificate.ReadIfPresent(ref fields);
        fields.End("message");
        return fields.Failed ? null : new LockCertificate(context, checkpoint!, signers!) { Data = data };
    }

    internal void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        Checkpoint.Write(writer);
        Signers.Write(writer);
        Data?.Write(writer);
        writer.EndList(message);
    }
}
