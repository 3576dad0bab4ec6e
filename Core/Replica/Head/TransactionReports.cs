using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Pool;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Replica.Head;

/// <summary>Where transactions stand. Reads only what is durable; safe for use by several threads.</summary>
internal sealed class TransactionReports(
    CurrentView current,
    TransactionHistories histories,
    IChainStorage storage,
    TransactionPool pool)
{
    internal TransactionReport? Find(in Hash256 hash)
    {
        ImmutableArray<StatusEntry> history = histories.Find(in hash).ToSteps();
        ReplicaView view = current.Value;
        if (!history.IsEmpty)
        {
            TransactionStatus last = history[^1].Status;
            return new TransactionReport(
                hash,
                PlaceOf(last) is { } place && storage.TryFindBlock(place.Hash, out _)
                    && StoredStatus(view, place) is { } now && now.Level > last.Level ? now : last,
                history);
        }

        // Stored: its place says how far it has come.
        return view.FindTransaction(in hash) is { Block.IsPending: false } found && storage.TryFindBlock(found.Block.Hash, out ulong number)
            ? new TransactionReport(hash, StoredStatus(view, new BlockId(number, found.Block.Hash)), [])
            : null;
    }

    /// <summary>The status of a settled block's transactions, also where the block is pruned.</summary>
    internal TransactionStatus StatusOf(BlockHeader block) =>
        StoredStatus(current.Value, new BlockId(block.Number, block.ComputeHash()));

    internal ImmutableArray<Bytes> FindTransactions(ReadOnlySpan<Hash256> hashes)
    {
        ReplicaView view = current.Value;
        ImmutableArray<Bytes>.Builder found = ImmutableArray.CreateBuilder<Bytes>();
        foreach (ref readonly Hash256 hash in hashes)
        {
            if (pool.TryGet(in hash, out Transaction? transaction) || (transaction = view.FindTransaction(in hash)?.Transaction) is not null)
            {
                found.Add(transaction.Raw);
            }
        }

        return found.ToImmutable();
    }

    /// <summary>The block of a transaction that can be stored; null for the lower statuses.</summary>
    private static BlockId? PlaceOf(TransactionStatus status) => status switch
    {
        TransactionStatus.Locked locked => locked.Place.Block,
        TransactionStatus.Checkpointed checkpointed => checkpointed.Place.Block,
        TransactionStatus.Proven proven => proven.Place.Block,
        _ => null,
    };

    private static TransactionStatus StoredStatus(ReplicaView view, BlockId block) => TransactionStatuses.StatusOf(
        view.ViewOf(block.Number),
        view.FindParked(block.Number) is { } parked
            ? new TransactionPlace(parked.Slot, parked.Outline.Header.Index, parked.Hash, block)
            : new TransactionPlace(0, 0, default, block),
        new L1Proof(0, default, block.Number, default));
}
