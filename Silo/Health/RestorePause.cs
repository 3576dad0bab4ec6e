using Cloud.Consensus.Proposing;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Time;
using Cloud.Replica.Views;

namespace Cloud.Silo.Health;

/// <summary>The time from a restore or a move to the first block that shows that it has worked.</summary>
/// <param name="timetable">The rollup's timetable.</param>
/// <param name="signFrom">The first slot that the keys cannot have signed; 0 if they were never restored.</param>
internal sealed class RestorePause(ConsensusTimetable timetable, ulong signFrom)
{
    // Restored keys wait for so many L1 blocks after the windows of the slots that they may have signed.
    private const int L1Blocks = 12;

    /// <summary>The slot by which the validators build again.</summary>
    public ulong EndSlot { get; } =
        UnknownPast.SitOut(default, signFrom, timetable.Timing.InclusionWindow).Flashblocks
        + (ulong)Math.Ceiling(timetable.Timing.L1Slot * L1Blocks / timetable.Timing.Slot);

    /// <summary>Whether the chain has an attested block from after the restore.</summary>
    public bool IsOver(ReplicaView view) =>
        RestoredChain.HasBuilt(view.FindHeader(view.Tips.Attested.Number), timetable, signFrom);
}
