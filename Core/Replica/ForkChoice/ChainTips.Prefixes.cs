using Cloud.Protocol.Messages;

namespace Cloud.Replica.Chain;

// A prefix on L1 gives way to a lock until it is proven, or until a certified checkpoint stands on it. That one shows
// that no lock exists, because the voters of a lock would have refused it. A whole checkpoint gives way only to a lock
// that is already here, which has skipped it before a reorganisation brought it into its window.
public sealed partial class ChainTips
{
    /// <summary>The prefix at the checkpointed tip, while a lock that is not here can replace it.</summary>
    internal CheckpointHeader? ReplaceablePrefix => FindOpenTip() is { Skipped: null } open ? open.Header : null;

    /// <summary>L1's newest certified checkpoint, if it must not settle because a lock can replace it.</summary>
    private LandedCheckpoint? FindOpenTip() =>
        _options.Late is not null && _landed.SoundTip is { ProvenIn: null } tip
        && tip.LastBlock.Number > _root.Block.Number && FindLock(tip.Header.Slot)?.Checkpoint != tip.Header
        && (tip.IsPrefix || HasRival(tip))
            ? tip
            : null;

    /// <summary>Whether a lock is here that L1 takes in the place of its tip.</summary>
    /// <remarks>Only contract version 3, whose locks name blobs, does so. A late tip has a lock of its own.</remarks>
    private bool HasRival(LandedCheckpoint tip) => _locks.Values.Any(
        held => held.Checkpoint.Parent == tip.Header.Parent && held.Checkpoint.Slot >= tip.Header.Slot
            && (tip.IsPrefix || (held.Data is not null && !tip.IsLate))
            && !_displaced.Contains(held.Checkpoint.Slot));

    /// <summary>Skips the open tip while its rival is here.</summary>
    private void Overrule() => _landed.Overrule(FindOpenTip() is { } open && HasRival(open) ? open.Number : null);
}
