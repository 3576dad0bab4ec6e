using System.Buffers.Binary;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.Protocol.Committees;

namespace Cloud.L1.Contracts;

/// <summary>Calldata of the rollup contract's functions.</summary>
public static class RollupCalls
{
    /// <summary>The version of the contract that this program deploys.</summary>
    public const ulong Version = 5;

    /// <summary>Posts a checkpoint; the transaction carries its blobs.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="signature">The proposer's, of <see cref="RollupDigests.Publication"/>.</param>
    /// <param name="header">The checkpoint's header in RLP.</param>
    /// <param name="depositCount">Messages of the inbox consumed with it and all before it.</param>
    /// <param name="proposerProof">See <see cref="CommitteeTree.ProposerProof"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Propose(
        in Hash256 parentBlobsHash, CompactSignature signature, ReadOnlySpan<byte> header, ulong depositCount, ReadOnlySpan<byte> proposerProof)
    {
        return RollupAbi.Propose(
            parentBlobsHash, signature.R, signature.Vs, DataOf(header, depositCount, proposerProof));
    }

    /// <summary>Posts a checkpoint with blobs that were posted before, or with a lock after its window.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="signature">Of <see cref="RollupDigests.Publication"/> over all blobs, the transaction's own first: the proposer's, or with a lock anybody's.</param>
    /// <param name="header">The checkpoint's header in RLP.</param>
    /// <param name="depositCount">Messages of the inbox consumed with it and all before it.</param>
    /// <param name="proposerProof">See <see cref="CommitteeTree.ProposerProof"/>.</param>
    /// <param name="parts">Versioned hashes of the blobs of each transaction that came before.</param>
    /// <param name="locked">Shows that a quorum has locked it; null for a checkpoint in its window.</param>
    /// <returns>Calldata.</returns>
    public static Bytes ProposeWith(
        in Hash256 parentBlobsHash,
        CompactSignature signature,
        ReadOnlySpan<byte> header,
        ulong depositCount,
        ReadOnlySpan<byte> proposerProof,
        IReadOnlyList<IReadOnlyList<Hash256>> parts,
        CheckpointLock? locked = null)
    {
        ArgumentNullException.ThrowIfNull(parts);
        return RollupAbi.ProposeWith(
            parentBlobsHash,
            signature.R,
            signature.Vs,
            DataOf(header, depositCount, proposerProof),
            parts.Select(Packed),
            locked?.ToAbi() ?? CheckpointLock.None);
    }

    /// <summary>Removes a checkpoint with bad attestations and all after it.</summary>
    /// <param name="accusation">What shows it.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Invalidate(Accusation accusation)
    {
        ArgumentNullException.ThrowIfNull(accusation);
        return RollupAbi.Invalidate(new(
            accusation.Number,
            accusation.Checkpoint.ToAbi(),
            accusation.Parent.ToAbi(),
            accusation.BlobHashes,
            accusation.Committee.Seed,
            accusation.Committee.Members,
            accusation.Commitment,
            (ulong)accusation.Member,
            accusation.Openings.Select(static opening => new Solidity.Opening(opening.Value, opening.Proof))));
    }

    /// <summary>Proves the checkpoints after the proven one up to a number.</summary>
    /// <param name="to">The number.</param>
    /// <param name="last">That checkpoint.</param>
    /// <param name="next">The one after it; null where there is none.</param>
    /// <param name="proof">For the verifier.</param>
    /// <param name="committee">The committee of the last one's epoch.</param>
    /// <param name="attestations">Its quorum's attestations of the last one.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SubmitProof(
        ulong to, CheckpointRecord last, CheckpointRecord? next, ReadOnlySpan<byte> proof, Committee committee,
        BlobAttestations attestations)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(committee);
        ArgumentNullException.ThrowIfNull(attestations);
        Solidity.Certificate certificate = new(
            committee.Seed,
            (byte)attestations.Kind,
            committee.Members,
            CheckpointLock.SignersOf(attestations),
            CheckpointLock.SignaturesOf(attestations));
        next ??= CheckpointRecord.Genesis(default);
        return RollupAbi.SubmitProof(to, last.ToAbi(), next.ToAbi(), Bytes.CopyOf(proof), certificate);
    }

    /// <summary>Slashes the signer of two contradictory messages.</summary>
    /// <param name="position">What they have in common.</param>
    /// <param name="first">One of them.</param>
    /// <param name="second">The other one.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SlashEquivocation(EquivocationPosition position, EquivocatingMessage first, EquivocatingMessage second)
    {
        ArgumentNullException.ThrowIfNull(position);
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        return RollupAbi.SlashEquivocation(
            new(position.Kind, position.Slot, position.Producer, position.Chunk, position.Index, position.Attestation),
            first.ToAbi(),
            second.ToAbi());
    }

    /// <summary>Registers a validator; the stake is the transaction's value.</summary>
    /// <param name="withdrawer">Who gets the stake back.</param>
    /// <param name="signature">The validator's, of <see cref="RollupDigests.Registration"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Register(in Address withdrawer, CompactSignature signature) =>
        RollupAbi.Register(withdrawer, signature.R, signature.Vs);

    /// <summary>Sends a message to L2; the value is minted there.</summary>
    /// <param name="to">Whom it calls on L2.</param>
    /// <param name="gasLimit">Gas of the L2 transaction.</param>
    /// <param name="data">Its calldata.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Deposit(in Address to, ulong gasLimit, ReadOnlySpan<byte> data) =>
        RollupAbi.Deposit(to, gasLimit, Bytes.CopyOf(data));

    /// <summary>Queues a transaction that no proposer can leave out, with a value of its own.</summary>
    /// <param name="to">Whom it calls on L2.</param>
    /// <param name="value">Wei that it sends, from what the sender then has on L2: what the transaction on L1 brings is there first.</param>
    /// <param name="gasLimit">Gas of the transaction on L2.</param>
    /// <param name="data">Its calldata.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Force(in Address to, in UInt256 value, ulong gasLimit, ReadOnlySpan<byte> data) =>
        RollupAbi.DepositTransaction(to, value, gasLimit, isCreation: false, Bytes.CopyOf(data));

    /// <summary>A call names the committee without a proposer's path.</summary>
    internal static byte[] DataOfCall(ReadOnlySpan<byte> header, ulong depositCount, Committee committee) =>
        DataOf(header, depositCount, [.. committee.Seed.ToArray(), (byte)committee.Members.Length]);

    private static byte[] DataOf(ReadOnlySpan<byte> header, ulong depositCount, ReadOnlySpan<byte> proposerProof)
    {
        byte[] data = new byte[header.Length + sizeof(ulong) + proposerProof.Length];
        header.CopyTo(data);
        BinaryPrimitives.WriteUInt64BigEndian(data.AsSpan(header.Length), depositCount);
        proposerProof.CopyTo(data.AsSpan(header.Length + sizeof(ulong)));
        return data;
    }

    /// <summary>The hashes of a part's blobs, as the contract takes them.</summary>
    internal static Bytes Packed(IEnumerable<Hash256> part) => part.SelectMany(static hash => hash.ToArray()).ToArray();
}
