namespace Cloud.Replica.ForkChoice;

// Releases up to 19255904 could post the first chunks of a slot beside its lock. L1 takes the lock in the place of such
// a prefix, until a proof or a child makes the prefix stay. No later release posts one.
public sealed partial class ChainTips
{
    /// <summary>L1's tip, if it is a prefix that a lock can replace.</summary>
    private LandedCheckpoint? FindOpenPrefix() =>
        _landed.CertifiedTip is { IsPrefix: true, ProvenIn: null } tip && tip.LastBlock.Number > _root.Block.Number
        && FindLock(tip.Header.Slot)?.Checkpoint != tip.Header
            ? tip
            : null;

    /// <summary>Skips that prefix while such a lock is here.</summary>
    private void Overrule() => _landed.Overrule(
        FindOpenPrefix() is { Header: var prefix } open && _locks.Values.Select(static held => held.Checkpoint)
            .Any(rival => rival.Parent == prefix.Parent && rival.Slot >= prefix.Slot && !IsLost(rival))
            ? open.Number
            : null);
}
