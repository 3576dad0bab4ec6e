using Cloud.Protocol.Batches;

namespace Cloud.Network.Gossiping;

/// <summary>A batch or list with its certificate.</summary>
internal sealed record CertifiedBatch(BatchCertificate Certificate, Batch Batch)
{
    internal byte[] Encode() => [.. Certificate.Encode(), .. Batch.Encode()];
}
