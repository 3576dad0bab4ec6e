using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>Proofs of committed transactions, from what the gateway remembers of their slots.</summary>
internal static class CommitProofs
{
    /// <summary>The value of <c>?rung=</c>. It is no status.</summary>
    public const string Rung = "committed";

    /// <summary>Whether the commits of a chunk are kept.</summary>
    public static bool IsKept(ChunkRecord? chunk) => chunk is { CommittedAt: not null, Proofs.Commit: not null };

    /// <summary>Null unless the transaction is committed, and its certificate and its slot's chunks are kept.</summary>
    public static ProofRung.Committed? Find(SlotStore slots, ReplicaView view, TransactionView found)
    {
        if (slots.At(found.Block.Number) is not { CommittedAt: { } at, Proofs.Commit: var (commits, headers) } own
            || own.BlockHash != found.Block.Hash)
        {
            return null;
        }

        CheckpointHeader checkpoint = headers[^1];
        ChunkRecord?[] chunks =
            [.. Enumerable.Range(0, (int)checkpoint.Chunks).Select(i => slots.At(checkpoint.FirstBlock + (ulong)i))];
        if (chunks[^1] is not { } last || view.FindBlock(last.Number) is not { } lastBlock)
        {
            return null;
        }

        // An adopted checkpoint can have its last block with another flag than this node has seen.
        foreach (bool isLast in (bool[])[last.IsLast, !last.IsLast])
        {
            ChunkHeader end = HeaderOf(last, lastBlock, isLast);
            ImmutableArray<Hash256> hashes = [.. chunks[..^1].Select(static one => one?.Hash ?? default), end.Hash];
            if (checkpoint.CommitsTo(hashes.AsSpan()))
            {
                ChunkProposal chunk =
                    new(commits.Context, own == last ? end : HeaderOf(own, found.Block, own.IsLast), default);
                return new(commits, headers, hashes, ArchivedProofs.Proposed(chunk, found)) { At = at };
            }
        }

        return null;

        ChunkHeader HeaderOf(ChunkRecord chunk, BlockView block, bool isLast) => new(
            chunk.Slot,
            chunk.Producer,
            chunk.Index,
            isLast,
            checkpoint.InHash,
            block.Header,
            [.. block.Transactions.Select(static transaction => transaction.Hash)]);
    }
}
