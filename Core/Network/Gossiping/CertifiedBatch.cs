using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Gossiping;

/// <summary>A batch or list with its certificate.</summary>
internal sealed record CertifiedBatch(BatchCertificate Certificate, Batch Batch) : IMessage
{
    public byte[] Encode() => [.. Certificate.Encode(), .. Batch.Encode()];
}
