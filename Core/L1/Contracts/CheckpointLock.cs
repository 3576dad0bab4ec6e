using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>What shows the contract that a quorum has locked a checkpoint.</summary>
/// <param name="Committee">The committee of the checkpoint's epoch.</param>
/// <param name="Votes">A quorum's votes.</param>
/// <param name="Replaced">The pending tip, where the checkpoint takes its place; null where it comes on top.</param>
public sealed record CheckpointLock(Committee Committee, BlobAttestations Votes, ReplacedCheckpoint? Replaced = null)
{
    /// <summary>Takes a lock's signatures of the blobs if it has them, and its votes otherwise.</summary>
    /// <param name="certificate">A quorum's votes.</param>
    /// <param name="committee">The committee.</param>
    /// <returns>The same for the contract.</returns>
    public static CheckpointLock Of(LockCertificate certificate, Committee committee)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        CheckpointHeader header = certificate.Checkpoint;
        SignerSet signers = certificate.Data?.Signers ?? certificate.Signers;
        return new CheckpointLock(committee, BlobAttestations.From(
            new CheckpointCertificate(certificate.Context, header.Slot, AttestationKind.Locked, header.Hash, signers)));
    }

    /// <summary>Room that the contract wants behind a header in calldata.</summary>
    private const int BytesBehindHeader = 41;

    /// <summary>The encoding of a call without a lock.</summary>
    internal static Solidity.Lock None => new([], default, default, default, []);

    internal static UInt256 SignersOf(BlobAttestations votes) =>
        new((ulong)votes.Signers, (ulong)(votes.Signers >> 64), 0, 0);

    internal static Bytes SignaturesOf(BlobAttestations votes)
    {
        byte[] packed = new byte[votes.Signatures.Length * CompactSignature.Length];
        for (int i = 0; i < votes.Signatures.Length; i++)
        {
            votes.Signatures[i].CopyTo(packed.AsSpan(i * CompactSignature.Length));
        }

        return packed;
    }

    internal Solidity.Lock ToAbi()
    {
        Solidity.Lock plain = new(Committee.Members, SignersOf(Votes), SignaturesOf(Votes), default, []);
        return Replaced is not { } replaced ? plain : plain with
        {
            Replaced = (byte[])[.. replaced.Header.Encode(), .. new byte[BytesBehindHeader]],
            Records = [replaced.Tip.ToAbi(), replaced.Below.ToAbi()],
        };
    }
}
