using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Locks;
using Cloud.Settlement.LatePublishing;

namespace Cloud.Network.Gossiping;

/// <summary>The encodings of what notes carry. Each reader gives null for bytes that are none.</summary>
internal static class NoteBodies
{
    internal static Bytes Write(LockedBatch batch) => (byte[])
    [
        .. batch.Checkpoints[0].Header.Hash.ToArray(),
        .. batch.Last.Header.Hash.ToArray(),
        .. batch.Blobs.Hash.ToArray(),
    ];

    internal static (Hash256 First, Hash256 Last, Hash256 Blobs)? ReadBatchRequest(Bytes body) =>
        body.Length == 3 * Hash256.Length
            ? (new Hash256(body.Span[..Hash256.Length]),
                new Hash256(body.Span.Slice(Hash256.Length, Hash256.Length)),
                new Hash256(body.Span[^Hash256.Length..]))
            : null;

    internal static Bytes Write(BatchVote vote) => vote is BatchVote.Signed signed
        ? signed.Signature.ToArray()
        : new[] { (byte)((BatchVote.Refused)vote).Fault };

    internal static BatchVote? ReadBatchVote(Bytes body) =>
        body.Span is [var fault] ? new BatchVote.Refused((LockedBatchFault)fault)
        : Signature.DecodeStrict(body.Span, out Signature signature) == SignatureFault.None
            ? new BatchVote.Signed(signature)
        : null;
}
