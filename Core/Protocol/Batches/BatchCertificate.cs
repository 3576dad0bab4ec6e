using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>A quorum of the committee has a batch on disk, and serves it until its expiry. It says nothing of whether its transactions are valid.</summary>
/// <remarks>For a <see cref="BatchList"/> it says that the committee has accepted the list.</remarks>
/// <param name="Context">The rollup.</param>
/// <param name="Header">The batch.</param>
/// <param name="Scheme">What the signatures are.</param>
/// <param name="Bitmap">Who signed, as in <see cref="SignerSet"/>.</param>
/// <param name="Signatures">What the scheme makes of their signatures.</param>
public sealed record BatchCertificate(SigningContext Context, BatchHeader Header, BatchScheme Scheme, Bytes Bitmap, Bytes Signatures) : IMessage<BatchCertificate>
{
    /// <inheritdoc/>
    public static MessageKind Kind => MessageKind.BatchCertificate;

    /// <inheritdoc/>
    public static int MaxLength => MessageLimits.MaxCertificateLength + BatchTerms.MaxLength;

    /// <inheritdoc/>
    public static Decoded<BatchCertificate> Decode(ReadOnlySpan<byte> encoded) => FieldReader.Decode(encoded, MaxLength, Read);

    /// <inheritdoc/>
    public byte[] Encode() => MessageWriting.ToArray(Write);

    /// <summary>The signers' positions in the committee, ascending.</summary>
    public ImmutableArray<int> Signers()
    {
        ImmutableArray<int>.Builder positions = ImmutableArray.CreateBuilder<int>();
        for (int position = 0; position < Bitmap.Length * 8; position++)
        {
            if ((Bitmap.Span[position / 8] & (1 << (position % 8))) != 0)
            {
                positions.Add(position);
            }
        }

        return positions.DrainToImmutable();
    }

    /// <summary>Checks that a quorum signed.</summary>
    /// <param name="domains">The rollup.</param>
    /// <param name="committee">The committee of the batch's slot.</param>
    /// <param name="bls">The members' keys for aggregates.</param>
    /// <returns>Null where it did.</returns>
    public BatchRefusal? Check(SigningDomains domains, Committee committee, BlsAggregation bls)
    {
        if (Context != domains.Context)
        {
            return new BatchRefusal(BatchFault.OtherRollup, $"it is of chain {Context.ChainId}, rollup {Context.Rollup}");
        }

        ImmutableArray<int> signers = Signers();
        IAggregation scheme = Scheme == BatchScheme.Bls ? bls : new EcdsaAggregation(domains);
        return Bitmap.Span is [.., 0] ? new BatchRefusal(BatchFault.CertificateBitmapNotMinimal, "the bitmap ends with the last signer")
            : signers is [.., int last] && last >= committee.Size ? new BatchRefusal(BatchFault.CertificateSignerUnknown, $"member {last} of {committee.Size}")
            : signers.Length < committee.Quorum ? new BatchRefusal(BatchFault.CertificateUnderweight, $"{signers.Length} signed, the quorum is {committee.Quorum}")
            : scheme.Verify(domains.Digest(Header.Statement), ImmutableArray.CreateRange(signers, static (position, members) => members[position], committee.Members).AsSpan(), Signatures.Span) ? null
            : new BatchRefusal(BatchFault.CertificateSignatureInvalid, "the signatures are not those of the members in the bitmap");
    }

    internal static BatchCertificate? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.Message(Kind, out SigningContext context);
        BatchHeader? header = BatchHeader.Read(ref fields);
        ulong scheme = fields.UInt64("scheme");
        if (scheme is not ((ulong)BatchScheme.Ecdsa or (ulong)BatchScheme.Bls))
        {
            fields.Refuse(new DecodeRefusal.OutOfRange("scheme", scheme));
        }

        Bytes bitmap = fields.Bytes("bitmap", Committee.MaxSize / 8);
        Bytes signatures = fields.Bytes("signatures", MaxLength);
        header = BatchHeader.ReadTerms(header, ref fields);
        fields.End("message");
        return fields.Failed ? null : new BatchCertificate(context, header!, (BatchScheme)scheme, bitmap, signatures);
    }

    internal void Write(RlpWriter writer)
    {
        int message = writer.BeginMessage(Kind, Context);
        Header.Write(writer);
        writer.Write((ulong)Scheme);
        writer.Write(Bitmap);
        writer.Write(Signatures);
        Header.Terms?.Write(writer);
        writer.EndList(message);
    }
}
