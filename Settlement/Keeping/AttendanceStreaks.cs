using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Keeping;

/// <summary>Counts the checkpoints that each committee member has missed in a row. Not thread-safe.</summary>
public sealed class AttendanceStreaks
{
    /// <summary>Checkpoints that a member misses in a row before it counts as absent.</summary>
    public const int Limit = 4;

    private readonly Dictionary<Address, int> _missed = [];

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

    internal void Forget(Address validator) => _missed.Remove(validator);
}
