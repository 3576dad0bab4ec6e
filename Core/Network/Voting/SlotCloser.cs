using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;

namespace Cloud.Network.Voting;

/// <summary>Closes each slot whose proposer is gone, so that its promises reach a lock and L1.</summary>
/// <remarks>
/// Nobody proposes the closing checkpoint. Each node derives it from what the proposer had sent, and the members attest
/// it like any other. A member still attests one checkpoint in a slot, so nodes that differ can only lose the slot.
/// </remarks>
internal sealed class SlotCloser(
    PeerRouter router,
    GossipPool pool,
    PeerContact contact,
    RollupSettings rollup,
    ILocal<IBuildingReplica> replica,
    ISlotTallies slotTallies,
    Requests requests,
    TimeProvider time)
{
    private const ulong NotRunning = ulong.MaxValue;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    // The first slot that has not been looked at. The replica's turns read it too.
    private ulong _next = NotRunning;

    /// <summary>Whether a slot is to be closed now, so that the replica must not abandon it first.</summary>
    internal bool IsDue =>
        Volatile.Read(ref _next) is not NotRunning and var slot && MayClose(slot) && time.GetUtcNow() > DueAt(slot);

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    /// <summary>Whether a slot can still get a closing checkpoint here.</summary>
    internal bool MayClose(ulong slot) =>
        slot >= Volatile.Read(ref _next) && time.GetUtcNow() <= Timetable.AttestationDeadline(slot);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            ulong building = Timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0;
            ulong oldest = building - Math.Min(building, (ulong)Timetable.Timing.InclusionWindow + 1);
            ulong slot = _next == NotRunning ? oldest : Math.Max(_next, oldest);
            Volatile.Write(ref _next, slot);

            TimeSpan early = DueAt(slot) - time.GetUtcNow();
            if (early >= TimeSpan.Zero || (MayClose(slot) && contact.IsBehind))
            {
                await Task.Delay(early > Poll ? early : Poll, time, cancellationToken);
                continue;
            }

            // A proposal that is late only here may have its quorum elsewhere.
            if (MayClose(slot) && router.HasPeers && !pool.Has(new(GossipTopic.Checkpoint, slot))
                && !pool.Has(GossipKey.CertificateOf(slot)) && !pool.Has(new(GossipTopic.Lock, slot))
                && await replica.Node.CloseSlotAsync(slot) is { } closing
                && await requests.Ask(slotTallies.Propose(slot, closing)) is null or { MayRetry: true })
            {
                await Task.Delay(Poll, time, cancellationToken);
                continue;
            }

            Volatile.Write(ref _next, slot + 1);
        }
    }

    private DateTimeOffset DueAt(ulong slot) => Timetable.ReceiveDeadline(slot) + ConsensusTimetable.ClockTolerance;
}
