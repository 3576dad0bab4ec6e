using System.Collections.Immutable;

namespace Cloud.Protocol.Locks;

/// <summary>Entries of one committee, whose signatures were checked.</summary>
/// <param name="Epoch">The committee's epoch.</param>
/// <param name="Quorum">Its quorum.</param>
/// <param name="Entries">At most one of each member counts.</param>
public sealed record SlotEntries(ulong Epoch, int Quorum, ImmutableArray<SlotEntry> Entries)
{
    /// <summary>Whether a quorum has entered a slot, or a later one, without knowing of anything above a point.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="point">The point.</param>
    /// <returns>False where a member that counts reports more: then the point is not the newest.</returns>
    public bool Admit(ulong slot, in LockPoint point)
    {
        UInt128 members = 0;
        foreach (SlotEntry entry in Entries)
        {
            if (entry.Slot < slot || entry.Member is < 0 or >= 128)
            {
                continue;
            }

            if (entry.High.Rank > point.Rank)
            {
                return false;
            }

            members |= UInt128.One << entry.Member;
        }

        return (int)UInt128.PopCount(members) >= Quorum;
    }
}
