using Cloud.Protocol.Committees;

namespace Cloud.Settlement.Keeping;

/// <summary>Counts the checkpoints that each committee member has missed in a row. Not thread-safe.</summary>
public sealed class AttendanceStreaks
{
    /// <summary>Checkpoints that a member misses in a row before it counts as absent.</summary>
    public const int Limit = 4;

    private readonly Dictionary<Address, int> _missed = [];
    private readonly HashSet<Address> _reported = [];
    private HashSet<Address> _seated = [];

    /// <summary>The members that have stayed absent.</summary>
    internal Address[] Absent => [.. _missed.Keys.Where(IsAbsent)];

    /// <summary>Counts a slot, if this node has seen a quorum in it. Otherwise it may itself have been away.</summary>
    /// <param name="members">The committee, and whether each member signed anything for the slot's checkpoint.</param>
    public void Add(IReadOnlyCollection<(Address Member, bool HasSigned)> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        if (members.Count == 0 || members.Count(static member => member.HasSigned) < Quorum.Of(members.Count))
        {
            return;
        }

        _seated = [.. members.Select(static member => member.Member)];
        foreach ((Address member, bool hasSigned) in members)
        {
            if (hasSigned)
            {
                Forget(member);
            }
            else
            {
                _missed[member] = _missed.GetValueOrDefault(member) + 1;
            }
        }
    }

    /// <summary>Whether a validator has stayed absent. One without duties has not.</summary>
    internal bool IsAbsent(Address validator) => _missed.GetValueOrDefault(validator) >= Limit;

    /// <summary>Whether it is absent and still has duties. Without a seat it cannot show that it is back.</summary>
    internal bool IsFailing(Address validator) => IsAbsent(validator) && _seated.Contains(validator);

    /// <summary>Whether a report has stood against it during its present absence.</summary>
    internal bool WasReported(Address validator) => _reported.Contains(validator);

    internal void RecordReport(Address validator) => _reported.Add(validator);

    internal void Forget(Address validator)
    {
        _missed.Remove(validator);
        _reported.Remove(validator);
    }
}
