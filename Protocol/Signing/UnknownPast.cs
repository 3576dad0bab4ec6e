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
    /// <returns>Watermarks that keep it from building a slot which <see cref="MayAttest"/> would refuse.</returns>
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

    /// <summary>Whether a checkpoint skips no forgotten slot that L1 has, or can still take in its window.</summary>
    /// <param name="ground">What it builds on. Chunks are no evidence and always pass.</param>
    /// <param name="watermarks">Votes below these may be forgotten.</param>
    /// <returns>False until the replica has followed L1 past the windows of these slots.</returns>
    public static bool MayAttest(LockGround ground, SigningWatermarks watermarks)
    {
        ArgumentNullException.ThrowIfNull(ground);
        return !ground.IsCheckpoint || ground.FirstOpen >= Math.Min(ground.Slot, watermarks.CheckpointAttestations);
    }
}
