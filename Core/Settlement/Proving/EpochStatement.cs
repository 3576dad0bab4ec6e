using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>What a proof shows: that the checkpoints after the proven one up to a number follow by execution and are attested (contracts/src/ProofModule.sol, proofStatement).</summary>
/// <param name="Proven">Number of the proven checkpoint.</param>
/// <param name="To">Number of the last one that the proof is about.</param>
/// <param name="Last">That checkpoint.</param>
/// <param name="Hash">The statement, as a verifier contract sees it.</param>
public sealed record EpochStatement(ulong Proven, ulong To, CheckpointRecord Last, Hash256 Hash)
{
    /// <summary>The statement about the next <see cref="ProofRange"/>, computed from what was followed, and from nothing that a node says.</summary>
    /// <param name="l1ChainId">L1's chain id.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="chain">The followed checkpoints, with the proven one.</param>
    /// <param name="proven">Number of the proven checkpoint.</param>
    /// <param name="clock">The contract's time.</param>
    /// <param name="timestamp">The newest L1 block's timestamp: an epoch is proven when no checkpoint can be added to it any more.</param>
    /// <param name="overdue">The messages that the range must have; null for none.</param>
    /// <returns>The statement; null where no epoch is complete, or its checkpoints are not all followed.</returns>
    internal static EpochStatement? Of(
        ulong l1ChainId,
        in Address rollup,
        IReadOnlyList<FollowedCheckpoint> chain,
        ulong proven,
        RollupClock clock,
        ulong timestamp,
        OverdueMessages? overdue)
    {
        ArgumentNullException.ThrowIfNull(chain);
        int from = 0;
        while (from < chain.Count && chain[from].Posted.Number != proven)
        {
            from++;
        }

        if (from + 1 >= chain.Count || ProofRange.FindEnd(chain, from, clock, timestamp, overdue) is not { } to)
        {
            return null;
        }

        return Between(
            l1ChainId, rollup, proven, chain[to].Posted.Number, number => chain[from + (int)(number - proven)].Posted);
    }

    /// <summary>The proof for the verifier of attested proofs: a bitmap of the signers and their signatures in order.</summary>
    /// <param name="signatures">Signatures of the statement by the prover's place in the verifier's list, 0 to 255.</param>
    /// <returns>Bytes for submitProof.</returns>
    public static Bytes Proof(ImmutableSortedDictionary<int, Signature> signatures)
    {
        ArgumentNullException.ThrowIfNull(signatures);
        byte[] proof = new byte[Hash256.Length + (CompactSignature.Length * signatures.Count)];
        int offset = Hash256.Length;
        foreach ((int place, Signature signature) in signatures)
        {
            proof[Hash256.Length - 1 - (place / 8)] |= (byte)(1 << (place % 8));
            CompactSignature.From(signature).CopyTo(proof.AsSpan(offset));
            offset += CompactSignature.Length;
        }

        return proof;
    }

    /// <summary>The statement about the checkpoints after one, up to another; null if one is not found.</summary>
    internal static EpochStatement? Between(
        ulong l1ChainId, in Address rollup, ulong proven, ulong to, Func<ulong, PostedCheckpoint?> find)
    {
        List<byte> hashes = [];
        List<byte> list = [];
        byte[] entry = new byte[LockedBatch.EntryLength];
        CheckpointRecord? last = null;
        for (ulong number = proven; number <= to; number++)
        {
            if ((last = find(number)?.Record) is null)
            {
                return null;
            }

            if (last.IsInsideBatch)
            {
                LockedBatch.WriteEntry(entry, last.Slot, last.DepositCount, last.PayloadHash);
                list.AddRange(entry);
                hashes.AddRange(new byte[Hash256.Length]);
                continue;
            }

            // The hash of a batch's list stands in the place before its last checkpoint.
            if (list.Count > Hash256.Length)
            {
                Keccak256.Hash([.. list]).CopyTo(CollectionsMarshal.AsSpan(hashes)[^Hash256.Length..]);
            }

            list = [.. last.PayloadHash.ToArray()];
            hashes.AddRange(last.Hash().ToArray());
        }

        AbiTuple fields = new AbiTuple().Add(l1ChainId).Add(rollup).Add(proven).Add(to);
        return last is null
            ? null
            : new EpochStatement(proven, to, last, Keccak256.Hash(fields.Add(Keccak256.Hash([.. hashes])).Encode()));
    }
}
