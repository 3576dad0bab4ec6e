using Cloud.L1.Abi;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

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
    internal static AbiTuple None { get; } = AddQuorum(new AbiTuple(), [], 0, []).AddBytes([]).AddArray(new AbiTuple());

    /// <summary>Appends the fields that a lock and a certificate share: members, signers and signatures.</summary>
    internal static AbiTuple AddQuorum(
        AbiTuple fields, IEnumerable<Address> committee, UInt128 signers, IReadOnlyList<CompactSignature> signatures)
    {
        AbiTuple members = new();
        foreach (Address member in committee)
        {
            members.Add(member);
        }

        byte[] packed = new byte[signatures.Count * CompactSignature.Length];
        for (int i = 0; i < signatures.Count; i++)
        {
            signatures[i].CopyTo(packed.AsSpan(i * CompactSignature.Length));
        }

        return fields.AddArray(members).Add(new UInt256((ulong)signers, (ulong)(signers >> 64), 0, 0)).AddBytes(packed);
    }

    internal AbiTuple Encode()
    {
        AbiTuple fields = AddQuorum(new AbiTuple(), Committee.Members, Votes.Signers, Votes.Signatures);
        return Replaced is { } replaced
            ? fields.AddBytes([.. replaced.Header.Encode(), .. new byte[BytesBehindHeader]])
                .AddArray(new AbiTuple().Add(replaced.Tip.Encode()).Add(replaced.Below.Encode()))
            : fields.AddBytes([]).AddArray(new AbiTuple());
    }
}
