using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Rlp;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Transactions;

namespace Cloud.Load.Chaos;

/// <summary>Other postings that the contract accepts in place of a pending one.</summary>
internal static class Forgeries
{
    private const int SelectorLength = 4;

    /// <summary>The place of <c>parts</c> among the arguments of <c>proposeWith</c>.</summary>
    private const int PartsOffset = SelectorLength + (4 * Hash256.Length);

    private static readonly Lazy<BlobSidecar> EmptyBlob =
        new(static () => BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], parallelism: 1));

    internal static bool Calls(this PendingCall call, string function) =>
        call.Data.Span.StartsWith(ContractArtifact.Rollup.Selector(function).Span);

    /// <summary>The same posting in two transactions: all blobs but the first go ahead by <c>postBlobs</c>.</summary>
    internal static (PendingCall Ahead, PendingCall Posting) Split(PendingCall posting)
    {
        BlobSidecar ahead = posting.Slice(1..);
        AbiTuple parts = new AbiTuple().AddBytes([.. ahead.VersionedHashes.SelectMany(static hash => hash.ToArray())]);
        byte[] data;
        if (posting.Calls("propose"))
        {
            AbiReader old = new(posting.Data.Span[SelectorLength..]);
            data = new AbiTuple().Add(old.Hash()).Add(old.Hash()).Add(old.Hash()).AddBytes(old.Bytes().Span)
                .AddArray(parts).Add(CheckpointLock.None)
                .EncodeCall(ContractArtifact.Rollup.Selector("proposeWith").Span).ToArray();
        }
        else
        {
            // The lock stays where it is. The new parts go behind it, and their argument points there.
            data = [.. posting.Data.Span, .. new AbiTuple().AddArray(parts).Encode()[Hash256.Length..]];
            UInt256 end = (ulong)(posting.Data.Length - SelectorLength);
            end.WriteBigEndian(data.AsSpan(PartsOffset, Hash256.Length));
        }

        return (new(posting.To, RollupCalls.PostBlobs(), ahead), new(posting.To, data, posting.Slice(..1)));
    }

    /// <summary>A <c>propose</c> whose header is signed for an empty blob. It needs the proposer's key.</summary>
    internal static PendingCall WithWrongBody(PendingCall posting, GenesisConfig genesis, byte[] key)
    {
        AbiReader old = new(posting.Data.Span[SelectorLength..]);
        (Hash256 parent, _, _, Bytes data) = (old.Hash(), old.Hash(), old.Hash(), old.Bytes());
        new RlpReader(data.Span).TryReadItem(out ReadOnlySpan<byte> header);
        new RlpReader(PendingCall.ItemsOf(data)[0].Span).TryReadUInt64(out ulong slot);
        BlobSidecar body = EmptyBlob.Value;
        Hash256 blobs = Keccak256.Hash(body.VersionedHashes[0].ToArray());
        byte[] message =
            RollupDigests.Publication(genesis.Chain.ChainId, genesis.Rollup, slot, Keccak256.Hash(header), blobs);
        CompactSignature signature = CompactSignature.From(Secp256k1.Sign(key, Keccak256.Hash(message)));
        Bytes forged = new AbiTuple().Add(parent).Add(signature.R).Add(signature.Vs).AddBytes(data.Span)
            .EncodeCall(ContractArtifact.Rollup.Selector("propose").Span);
        return new PendingCall(posting.To, forged, body);
    }
}
