using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>Proofs of transactions in the backlog, which can be older than what the gateway remembers.</summary>
internal static class ParkedProofs
{
    /// <summary>The rungs from proposed up to a status; none unless the block is parked and signed.</summary>
    public static ImmutableArray<ProofRung> Find(ReplicaView view, TransactionView found, TransactionState top)
    {
        if (top < TransactionState.Proposed || FindSigned(view, found.Block.Number) is not { } chunk)
        {
            return [];
        }

        List<ProofRung> rungs = [ArchivedProofs.Proposed(chunk.Restore(found.Block.Transactions), found)];
        if (top >= TransactionState.Attested && chunk.Certificate is { } certificate)
        {
            rungs.Add(new ProofRung.Attested(certificate));
        }

        if (top == TransactionState.Locked && FindLock(view, found.Block.Number) is { } votes)
        {
            CheckpointHeader header = votes.Checkpoint;
            int first = (int)(header.FirstBlock - view.Parked[0].Block.Number);
            ImmutableArray<Hash256> chunks =
                [.. view.Parked.Slice(first, (int)header.Chunks).Select(static parked => parked.Hash)];
            rungs.AddRange(header.CommitsTo(chunks.AsSpan()) ? [new ProofRung.Locked(votes, chunks)] : []);
        }

        return [.. rungs];
    }

    /// <summary>The lock that proves a parked block; null if it is on L1, or cannot be proven.</summary>
    public static LockCertificate? FindLock(ReplicaView view, ulong number) => FindSigned(view, number) is { } chunk
        ? view.Locks.FirstOrDefault(held => held.Checkpoint.Slot == chunk.Slot)
        : null;

    private static ParkedChunk? FindSigned(ReplicaView view, ulong number) =>
        view.FindParked(number) is { Outline.Signature.R.IsZero: false } chunk ? chunk : null;
}
