using Cloud.Protocol.Locks;

namespace Cloud.Protocol.Signing;

/// <summary>What a key may sign when its slashing-protection database lacks a part of its past.</summary>
/// <remarks>
/// Watermarks rule out a second signature at one position. FaultJudge.sol takes two more pairs as evidence, and in both
/// a lock vote of any age counts: a slot entry that denies the vote, and a checkpoint that skips the locked one.
/// </remarks>
public static class UnknownPast
{
    /// <summary>Raises the watermarks of a key that may have signed anything before a slot.</summary>
    /// <param name="watermarks">Its watermarks.</param>
    /// <param name="signFrom">The first slot that it cannot have signed; 0 if its past is known.</param>
    /// <param name="inclusionWindow">Slots in which a checkpoint may be posted, from 1.</param>
    /// <returns>Watermarks that also keep it from building while the windows of those slots are open.</returns>
    public static SigningWatermarks SitOut(SigningWatermarks watermarks, ulong signFrom, int inclusionWindow) =>
        signFrom == 0 ? watermarks : watermarks.RaisedTo(signFrom + (ulong)inclusionWindow - 1, signFrom);

    /// <summary>Whether a slot entry is true whatever lock votes the database lacks.</summary>
    /// <param name="unlockedFrom">What the entry says, see <see cref="SignedEntry.UnlockedFrom"/>.</param>
    /// <param name="watermarks">Votes below these may be forgotten.</param>
    /// <param name="firstVote">
    /// Slot of the key's first lock vote since the database was opened or imported into; null for none. An empty
    /// database or an old copy looks like a complete one, but every vote that it lacks is older than this one.
    /// </param>
    /// <returns>False if a signature under the entry could be evidence against the key.</returns>
    public static bool MaySignEntry(ulong unlockedFrom, SigningWatermarks watermarks, ulong? firstVote) =>
        unlockedFrom > firstVote && unlockedFrom >= watermarks.CheckpointAttestations;
}
