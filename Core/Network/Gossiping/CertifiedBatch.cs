using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Rlp;

namespace Cloud.Network.Gossiping;

/// <summary>A batch or list with its certificate.</summary>
internal sealed record CertifiedBatch(BatchCertificate Certificate, Batch Batch)
{
    /// <summary>Null if the bytes are none, or the certificate is of another batch.</summary>
    internal static CertifiedBatch? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader fields = new(encoded);
        return fields.TryReadItem(out ReadOnlySpan<byte> first) && fields.TryReadItem(out ReadOnlySpan<byte> second)
            && fields.TryEnd()
            && BatchCertificate.Decode(first) is Decoded<BatchCertificate>.Ok { Value: var certificate }
            && Batch.Decode(second) is Decoded<Batch>.Ok { Value: var batch }
            && (batch.Context, batch.Header) == (certificate.Context, certificate.Header)
                ? new(certificate, batch)
                : null;
    }

    internal byte[] Encode() => [.. Certificate.Encode(), .. Batch.Encode()];
}
