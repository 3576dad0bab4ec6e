using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;

namespace Cloud.Load.Chaos;

/// <summary>Other postings that the contract accepts in place of a pending one.</summary>
internal static class Forgeries
{
    private const int SelectorLength = 4;

    /// <summary>The place of <c>parts</c> among the arguments of <c>proposeWith</c>.</summary>
    private const int PartsOffset = SelectorLength + (4 * Hash256.Length);

    internal static bool Calls(this PendingCall call, string function) =>
        call.Data.Span.StartsWith(ContractArtifact.Rollup.Selector(function).Span);

    /// <summary>The same posting in two transactions: all blobs but the first go ahead by <c>postBlobs</c>.</summary>
    internal static (PendingCall Ahead, PendingCall Posting) Split(PendingCall posting)
    {
        BlobSidecar ahead = posting.Slice(1..);
        Bytes part = RollupCalls.Packed(ahead.VersionedHashes);
        byte[] data;
        if (posting.Calls("propose"))
        {
            AbiReader old = new(posting.Data.Span[SelectorLength..]);
            data = RollupAbi.ProposeWith(old.Hash(), old.Hash(), old.Hash(), old.Bytes(), [part], CheckpointLock.None)
                .ToArray();
        }
        else
        {
            // The lock stays where it is. The new parts go behind it, and their argument points there.
            AbiTuple parts = new AbiTuple().AddBytes(part.Span);
            data = [.. posting.Data.Span, .. new AbiTuple().AddArray(parts).Encode()[Hash256.Length..]];
            UInt256 end = (ulong)(posting.Data.Length - SelectorLength);
            end.WriteBigEndian(data.AsSpan(PartsOffset, Hash256.Length));
        }

        return (new(posting.To, RollupAbi.PostBlobs, ahead), new(posting.To, data, posting.Slice(..1)));
    }

    /// <summary>A <c>propose</c> whose proposer has signed good attestations with a wrong body.</summary>
    /// <returns>Null if the proposer's key is not among the keys.</returns>
    internal static (PendingCall Posting, Address Proposer)? WithWrongBody(
        PendingCall posting, GenesisConfig genesis, IEnumerable<byte[]> keys)
    {
        AbiReader old = new(posting.Data.Span[SelectorLength..]);
        (Hash256 parent, Hash256 r, _, Bytes data) = (old.Hash(), old.Hash(), old.Hash(), old.Bytes());
        new RlpReader(data.Span).TryReadItem(out ReadOnlySpan<byte> encoded);
        new RlpReader(PendingCall.ItemsOf(data)[0].Span).TryReadUInt64(out ulong slot);
        Hash256 header = Keccak256.Hash(encoded);

        // Signatures are deterministic (RFC 6979), so the proposer's key gives the pending one again.
        if (keys.FirstOrDefault(key => Sign(key, posting.Blobs!).R == r) is not { } proposer
            || !Secp256k1.TryGetAddress(proposer, out Address address))
        {
            return null;
        }

        // The attestations are at the beginning of the first blob.
        byte[] blob = posting.Blobs!.Blobs[0].ToArray();
        blob[^1] ^= 1;
        BlobSidecar body = BlobSidecarBuilder.Build([blob], parallelism: 1);
        CompactSignature signature = Sign(proposer, body);
        Bytes forged = new AbiTuple().Add(parent).Add(signature.R).Add(signature.Vs).AddBytes(data.Span)
            .EncodeCall(ContractArtifact.Rollup.Selector("propose").Span);
        return (new PendingCall(posting.To, forged, body), address);

        CompactSignature Sign(byte[] key, BlobSidecar blobs)
        {
            Hash256 named = Keccak256.Hash([.. blobs.VersionedHashes.SelectMany(static hash => hash.ToArray())]);
            byte[] message = RollupDigests.Publication(genesis.Chain.ChainId, genesis.Rollup, slot, header, named);
            return CompactSignature.From(Secp256k1.Sign(key, Keccak256.Hash(message)));
        }
    }
}
