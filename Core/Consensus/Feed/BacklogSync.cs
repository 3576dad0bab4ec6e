using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Consensus.Feed;

/// <summary>Fetches the locks that the replica has missed, and clears their tallies once L1 has settled them.</summary>
/// <remarks>The heartbeat does both only for the newest slots. The replica fetches a lock's chunks by itself.</remarks>
internal sealed class BacklogSync(
    LockIntake locks,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IImportingReplica> replica,
    ICommittees committees,
    ISlotTallies slotTallies,
    Requests requests,
    DutyScope scope)
{
    // Between two batches L1 may show that the remaining slots are settled.
    private const int SlotsPerBeat = 64;

    // Slots that were locked and not on L1 after their inclusion window. Their tallies have missed the usual clearing.
    private readonly SortedSet<ulong> _late = [];

    // The first slot whose tally has not been asked.
    private ulong _next;

    private ConsensusTimetable Timetable => rollup.Timetable.Consensus;

    internal bool IsNeeded => replica.Node.Options.Chain.BacklogSlots > 0;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            if (replica.Node.Options.Chain.Late is { IsPossible: true } late && replica.Node.View.L1Head is not null
                && await replica.Node.FindLockCoverageAsync() is { } coverage)
            {
                await FetchAsync(coverage, late);
            }

            ClearSettled(replica.Node.View);
            await Task.Delay(options.Heartbeat, scope.Time, cancellationToken);
        }
    }

    private async Task FetchAsync(LockCoverage coverage, LateInclusion late)
    {
        ulong building = Timetable.BuildingSlotAt(scope.Now) ?? 0;
        ulong first = Math.Max(coverage.From, late.FirstOpen(building));
        ulong end = coverage.HasGap ? building : building - Math.Min(building, ConsensusTimetable.LateSlots);
        _next = coverage.HasGap && _next >= end ? first : Math.Max(_next, first);
        for (ulong stop = Math.Min(end, _next + SlotsPerBeat); _next < stop; _next++)
        {
            if (await committees.CountSkipped(_next) > 0)
            {
                continue;
            }

            SlotSnapshot? tally = await requests.Ask(slotTallies.View(_next));
            if (tally?.Lock is { } held)
            {
                await locks.Take(held);
            }
            else if (tally is null && !coverage.HasGap)
            {
                // No later lock would show that this one is missing.
                return;
            }
        }
    }

    private void ClearSettled(ReplicaView view)
    {
        DateTimeOffset now = scope.Now;
        _late.UnionWith(view.Locks.Select(static held => held.Checkpoint.Slot)
            .TakeWhile(slot => now >= Timetable.InclusionEnd(slot)));

        _late.UnionWith(view.Views.All.Select(static known => known.View.Slot)
            .TakeWhile(slot => now >= Timetable.InclusionEnd(slot) && slot > view.NeededFrom));

        // After a restart these also have the slots that are on L1 already.
        _late.UnionWith(view.Parked.Select(static chunk => chunk.Slot));
        foreach (ulong slot in _late.TakeWhile(slot => slot <= view.SettledSlot).Take(SlotsPerBeat).ToArray())
        {
            _late.Remove(slot);
            scope.Runner.Start(
                DutyKind.Cleanup, slot, () => slotTallies.Expire(slot, (uint)Timetable.Timing.MaxChunksPerSlot));
        }
    }
}
