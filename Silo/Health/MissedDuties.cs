using Cloud.Duties.Alarms;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Tallies;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Finds our validators that miss every duty, from the reports on slots. Not thread-safe.</summary>
internal sealed class MissedDuties(AlarmRegistry alarms)
{
    private const int DutiesInARow = 3;
    private const int MaxNamed = 8;

    private Dictionary<Address, int> _missed = [];

    /// <summary>The first slot whose report has not been counted.</summary>
    public ulong NextSlot { get; private set; }

    /// <summary>How many validators miss every duty. May be read from any thread.</summary>
    public int Failing { get; private set; }

    /// <summary>Counts a report. A validator that has left the committee is forgotten.</summary>
    /// <param name="report">The report of a later slot than any before.</param>
    /// <param name="own">The validators that this installation runs.</param>
    public void Add(SlotReport report, IReadOnlyCollection<Address> own)
    {
        NextSlot = report.Slot + 1;
        _missed = report.Members.Where(member => own.Contains(member.Member))
            .ToDictionary(static member => member.Member, member => CountOf(member, report));
        Address[] failing = [.. _missed.Where(static pair => pair.Value >= DutiesInARow).Select(pair => pair.Key)];
        Failing = failing.Length;
        string named = string.Join(", ", failing.Take(MaxNamed));
        alarms.Update(
            NodeAlarms.DutiesMissed,
            Failing == 0
                ? null
                : Invariant($"{Failing} of the validators missed their last {DutiesInARow} duties: {named}."));
    }

    private int CountOf(MemberReport member, SlotReport report)
    {
        int before = _missed.GetValueOrDefault(member.Member);
        if (report.Result is SlotResult.ChunksMissed or SlotResult.CheckpointMissed)
        {
            // Without a proposal there was nothing to attest: only the proposer had a duty.
            return member.Member == report.Proposer ? before + 1 : before;
        }

        return member.Attendance == Attendance.Missed ? before + 1 : 0;
    }
}
