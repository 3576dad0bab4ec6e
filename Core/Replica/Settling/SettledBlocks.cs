using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Settling;

/// <summary>Moves settled and parked blocks from memory to storage, and releases what was kept for them.</summary>
internal sealed class SettledBlocks(
    BlockTree tree,
    IChainStorage storage,
    NodeJournal journal,
    JournalCompaction compaction,
    TurnQueue turns,
    WorkLane storeLane,
    WorkLane importLane,
    CurrentView view,
    BlockRecords records,
    AlarmRegistry? alarms)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly AlarmKind DiskBehind = new(
        "disk-behind",
        AlarmSeverity.Degraded,
        "The node accepts transactions again when the write ends. If this recurs, use a faster disk or more memory.");

    // A queue that does not shrink would fill the memory of a node that catches up. Imports then wait for the disk.
    private bool _isDiskBehind;
    private DateTimeOffset? _writesSince;
    private volatile bool _isOverdue;

    /// <summary>Raised in a turn with the transactions of each parked block, once the storage has them.</summary>
    internal event Action<ImmutableArray<Hash256>>? Released;

    /// <summary>Reports on the transactions of parked blocks from then on.</summary>
    internal ParkedStatuses ParkedStatuses => field ??= new(tree, storage, journal);

    /// <summary>Whether a write takes so long that more transactions would only fill the memory. Thread-safe.</summary>
    internal bool IsOverdue => _isOverdue;

    /// <summary>Queues settled chunks for the storage, which has the parked ones already.</summary>
    internal void Settle(ImmutableArray<ChainChunk> chunks, DateTimeOffset now)
    {
        tree.QueueThrough(chunks[^1].Block);
        if (tree.Unpark(chunks[^1].Block.Number) is { } last)
        {
            view.Change();
            journal.Raise(new ReplicaEvent.Stored(last), now);
        }
    }

    /// <summary>Stores what is queued. While a journal is replayed, at once.</summary>
    internal void Store()
    {
        if (tree.BeginStoring() is not { } blocks)
        {
            return;
        }

        ulong settled = tree.Tips.Floor.Number;
        if (journal.IsReplaying)
        {
            storage.Store(blocks, settled);
            Stored(blocks, journal.ReplayTime);
            return;
        }

        if (_isDiskBehind)
        {
            importLane.Pause();
        }

        _writesSince = turns.Now;
        storeLane.Enqueue(
            () =>
            {
                storage.Store(blocks, settled);
                return blocks;
            },
            (result, now) =>
            {
                if (result is Exception defect)
                {
                    throw new InvalidOperationException("Settled blocks cannot be stored.", defect);
                }

                importLane.Resume();
                (_writesSince, _isOverdue) = (null, false);
                alarms?.Clear(DiskBehind);
                Stored(blocks, now);
            });
    }

    /// <summary>Raises an alarm if a write is overdue.</summary>
    internal void Tick(DateTimeOffset now)
    {
        if (now - _writesSince >= Patience)
        {
            _isOverdue = true;
            alarms?.Raise(DiskBehind, "A write of settled blocks has not ended in a minute.");
        }
    }

    private void Stored(ExecutedBlock[] blocks, DateTimeOffset now)
    {
        records.Forget(blocks, tree.EndStoring(blocks));
        ulong settled = tree.Tips.Floor.Number;
        foreach (ExecutedBlock parked in blocks.Where(block => block.Number > settled))
        {
            Released?.Invoke(parked.Proposal!.Header.Transactions);
        }

        view.Change();
        if (Array.FindLast(blocks, block => block.Number <= settled) is { } newest)
        {
            journal.Raise(new ReplicaEvent.Stored(newest.Id), now);
        }

        _isDiskBehind = tree.Unstored >= blocks.Length;
        if (tree.Unstored > 0)
        {
            // This turn may have settled some of them, and the journal must have that first.
            turns.Afterwards(Store);
        }
        else
        {
            compaction.CompactIfLong(now);
        }
    }
}
