using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.Rollups;

namespace Cloud.Silo.Operating;

/// <summary>Keeps a process from beginning slots, and tells when it can leave its rollup without a loss.</summary>
/// <remarks>Deposits and peers' transactions never end, so a process that went on building could never leave.</remarks>
internal sealed class SlotHold : IDisposable
{
    private readonly RollupL1 _l1;
    private readonly IEnumerable<Address> _validators;
    private readonly TimeProvider _time;
    private readonly ulong _firstHeld;

    /// <param name="replica">The process's replica.</param>
    /// <param name="l1">Has the committees.</param>
    /// <param name="validators">Those of its installation.</param>
    /// <param name="time">The chain's clock.</param>
    public SlotHold(ReplicaNode replica, RollupL1 l1, IEnumerable<Address> validators, TimeProvider time)
    {
        (Replica, _l1, _validators, _time) = (replica, l1, validators, time);
        _firstHeld = replica.Gate.Hold((replica.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) + 1) ?? 0);
    }

    /// <summary>Whether its slots are over and on L1, and no later promise needs its votes.</summary>
    /// <remarks>Even an empty locked checkpoint must reach L1, since the next process could not post it.</remarks>
    public bool MayLeave
    {
        get
        {
            ReplicaView view = Replica.View;
            return (_firstHeld == 0 || _time.GetUtcNow() > Replica.Timetable.Consensus.ReceiveDeadline(_firstHeld - 1))
                && view.Locks.All(held => held.Checkpoint.Slot >= _firstHeld)
                && !view.PendingBlocks.Any(block => IsNeededFor(block.Slot, block.Transactions.IsEmpty))
                && !view.Recent.Any(block => block.Number > view.Tips.Locked.Number
                    && block.Slot is { } slot && IsNeededFor(slot, block.Transactions.IsEmpty));
        }
    }

    /// <summary>The run that it holds. A later run of the rollup builds again.</summary>
    public ReplicaNode Replica { get; }

    public void Dispose() => Replica.Gate.Release();

    /// <summary>For a block without a lock. An empty one promises nothing, but may still get its lock.</summary>
    private bool IsNeededFor(ulong slot, bool isEmpty) => slot < _firstHeld
        ? !isEmpty || _time.GetUtcNow() <= Replica.Timetable.Consensus.AttestationDeadline(slot)
        : !isEmpty && !OthersCanLock(slot);

    /// <summary>If one of its own validators has built a held slot, another silo goes on with its keys.</summary>
    private bool OthersCanLock(ulong slot) =>
        _l1.View?.State.Committees.GetValueOrDefault(Replica.Genesis.Committee.EpochOf(slot)) is { } committee
        && (_validators.Contains(committee.ProposerAt(slot))
            || committee.Members.Except(_validators).Count() >= committee.Quorum);
}
