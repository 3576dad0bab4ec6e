using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Testing;

/// <summary>
/// Finds a moment at which the clock can jump. A checkpoint without its lock would miss its window, and the chain would
/// have to decide and post it late before it goes on.
/// </summary>
internal static class QuietMoment
{
    // A checkpoint is locked within a slot. A chain that needs longer has stopped, and waiting does not help it.
    private const int PatienceInSlots = 3;

    // The part of a slot before its last chunk ends in which the checkpoint counts as proposed already.
    private const double MarginInSlots = 1.0 / 6;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until no checkpoint is between its proposal and its lock, or about to be proposed.</summary>
    internal static async Task WaitAsync(ReplicaNode replica, TimeProvider clock, CancellationToken cancellationToken)
    {
        TimeSpan patience = replica.Timetable.Consensus.Timing.Slot * PatienceInSlots;
        long begun = TimeProvider.System.GetTimestamp();
        while (!IsQuiet(replica.View, replica.Timetable, clock.GetUtcNow())
            && TimeProvider.System.GetElapsedTime(begun) < patience)
        {
            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsQuiet(ReplicaView view, Timetable timetable, DateTimeOffset now)
    {
        if (timetable.Consensus.BuildingSlotAt(now) is not { } slot)
        {
            return true;
        }

        TimeSpan margin = timetable.Consensus.Timing.Slot * MarginInSlots;
        ulong firstUnproposed = now + margin < timetable.Deadlines(slot).LastChunk ? slot : slot + 1;
        ulong safe = Math.Max(view.Tips.Locked.Number, view.Tips.Checkpointed.Number);
        return view.Recent.All(block => block.Number <= safe || block.Slot >= firstUnproposed)
            && view.PendingBlocks.All(block => block.Slot >= firstUnproposed);
    }
}
