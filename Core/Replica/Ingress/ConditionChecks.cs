using System.Runtime.ExceptionServices;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Production;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;

namespace Cloud.Replica.Ingress;

/// <summary>Checks conditions against the newest state: when a client sends them, and while they wait.</summary>
internal sealed class ConditionChecks(
    TransactionPool pool,
    CurrentView view,
    BlockRules rules,
    ConsensusTimetable timetable,
    WorkLane lane,
    EvmFaults faults,
    ulong maxGas,
    TimeProvider time)
{
    private DateTimeOffset _nextReview;

    /// <summary>Says why a client's conditions are refused; null if they are not. Thread-safe.</summary>
    internal PoolRefusal? FindRefusal(IReadOnlyList<Transaction> transactions, Conditions conditions)
    {
        (IStateReader state, ChunkContext next) = Next();
        ulong gas = (ulong)transactions.Sum(static transaction => (long)Math.Min(transaction.GasLimit, uint.MaxValue));
        ulong limit = Math.Min(maxGas, next.GasLimit);
        if (gas > limit)
        {
            return new PoolRefusal.BundleTooLarge(gas, limit);
        }

        // ERC-7796 refuses a range that has not begun. A bundle may wait for it.
        (ulong number, ulong timestamp) = conditions.Bundle.IsEmpty
            ? (next.Number, next.Timestamp)
            : (ulong.MaxValue, next.Timestamp + (ulong)Conditions.Lifetime.TotalSeconds);
        return Failed(conditions.FindEnd(next.Number, next.Timestamp) ?? conditions.FindDelay(number, timestamp))
            ?? pool.ChargeReads(transactions[0], conditions)
            ?? Failed(conditions.FindMismatch(state));

        static PoolRefusal? Failed(string? detail) => detail is null ? null : new PoolRefusal.ConditionFailed(detail);
    }

    /// <summary>Starts a review of what waits, at most once in a chunk's time. Called in turns only.</summary>
    internal void Tick(DateTimeOffset now)
    {
        if (now >= _nextReview && pool.HasConditions)
        {
            _nextReview = DateTimeOffset.MaxValue;
            lane.Enqueue(Review, Reviewed);
        }
    }

    private object Review()
    {
        (IStateReader state, ChunkContext next) = Next();
        ulong slot = timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0;
        OverdueConditions.Drop(
            pool, state, next, timetable.Timing.Chunk, (transaction, fault) => faults.Report(slot, transaction, fault));
        return next;
    }

    private void Reviewed(object result, DateTimeOffset now)
    {
        _nextReview = now + timetable.Timing.Chunk;

        // The chain may have left the state meanwhile. The next review takes the new one.
        if (result is Exception exception and not (StateUnavailableException or ObjectDisposedException))
        {
            ExceptionDispatchInfo.Throw(exception);
        }
    }

    /// <summary>The newest state, and the block that a transaction would join now.</summary>
    private (IStateReader State, ChunkContext Next) Next()
    {
        ReplicaView chain = view.Value;
        DateTimeOffset now = time.GetUtcNow();
        PendingBlock? pending = chain.Pending;
        BlockHeader newest = pending?.Header ?? chain.Latest.Header;
        BlockHeader parent = pending is { IsComplete: false } ? chain.FindHeader(newest.Number - 1)! : newest;
        ulong slot = timetable.BuildingSlotAt(now) ?? 0;
        uint index = (uint)Math.Clamp((now - timetable.FrameStart(slot)) / timetable.Timing.Chunk, 0, int.MaxValue);
        ChunkContext next =
            rules.ContextOf(parent, parent.ComputeHash(), slot, index, newest.FeeRecipient, new ViewHashes(chain));
        return (
            pending?.State ?? chain.Latest.State,
            next with { Timestamp = Math.Max(next.Timestamp, newest.Timestamp) });
    }
}
