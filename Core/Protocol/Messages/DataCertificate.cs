using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Messages;

/// <summary>A quorum's <see cref="DataVote"/>s for the same blobs: the lock that the contract checks.</summary>
/// <param name="Blobs">The blobs.</param>
/// <param name="Signers">Who signed <see cref="LockedBlobs.MessageOf"/>.</param>
public sealed record DataCertificate(LockedBlobs Blobs, SignerSet Signers)
{
    /// <summary>Reads the optional last item of a certificate of lock votes.</summary>
    internal static DataCertificate? ReadIfPresent(ref FieldReader outer)
    {
        if (outer.IsAtEnd)
        {
            return null;
        }

        FieldReader fields = outer.List("data");
        LockedBlobs? blobs = LockedBlobs.Read(ref fields);
        SignerSet? signers = SignerSet.Read(ref fields);
        fields.End("data");
        return fields.Failed ? null : new DataCertificate(blobs!, signers!);
    }

    internal CertificateCheck Check(SigningDomains domains, ulong slot, Hash256 checkpoint, Committee committee) =>
        Signers.Check(domains, Blobs.MessageOf(domains.Context, slot, checkpoint).Digest, committee);

    internal void Write(RlpWriter writer)
    {
        int list = writer.BeginList();
        Blobs.Write(writer);
        Signers.Write(writer);
        writer.EndList(list);
    }
}
