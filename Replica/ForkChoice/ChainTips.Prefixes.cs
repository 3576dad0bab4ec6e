using Cloud.Protocol.Messages;

namespace Cloud.Replica.Chain;

// A prefix on L1 gives way to a lock until it is proven, or until a certified checkpoint stands on it. That one shows
// that no lock exists, because the voters of a lock would have refused it.
public sealed partial class ChainTips
{
    /// <summary>The prefix at the checkpointed tip, while a lock that is not here can replace it.</summary>
    internal CheckpointHeader? ReplaceablePrefix => FindOpenPrefix() is { Skipped: null } open ? open.Header : null;

    private LandedCheckpoint? FindOpenPrefix() =>
        _options.Late is not null && _landed.NewestSound is { IsPrefix: true, ProvenIn: null } tip
        && tip.LastBlock.Number > _root.Block.Number && FindLock(tip.Header.Slot)?.Checkpoint != tip.Header
            ? tip
            : null;

    /// <summary>Skips such a prefix while a lock that L1 takes in its place is here.</summary>
    private void Overrule() => _landed.Overrule(
        FindOpenPrefix() is { } open && _locks.Values.Any(held => held.Checkpoint.Parent == open.Header.Parent
            && held.Checkpoint.Slot >= open.Header.Slot && !_displaced.Contains(held.Checkpoint.Slot))
            ? open.Number
            : null);
}
