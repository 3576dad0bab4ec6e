using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Replica.Node;

// Released members that only the lock protocol of earlier releases used. Nothing in the node calls them.
public sealed partial class ReplicaNode
{
    /// <summary>Has no effect: no deadline takes a chunk back, so the node need not wait for its peers.</summary>
    public Func<bool> AwaitsPeers { get; set; } = static () => false;

    /// <summary>Always null: L1 keeps a prefix like any other checkpoint.</summary>
    public CheckpointHeader? ReplaceablePrefix { get; }

    /// <summary>The first slot above L1's newest checkpoint.</summary>
    public ulong LockableFrom => View.CheckpointedSlot + 1 ?? 0;

    /// <summary>The checkpoint of a closed slot. A later proposal closes a slot whose proposer is gone.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Null while the slot is open.</returns>
    public Task<CheckpointProposal?> CloseSlotAsync(ulong slot) => _turns.AskAsync(_ => _checkpoints.Find(slot));

    /// <summary>Whether a checkpoint is locked, settled or on L1.</summary>
    /// <param name="checkpoint">Hash of its header.</param>
    /// <returns>False for others.</returns>
    public Task<bool> IsHeldOrSettlingAsync(Hash256 checkpoint) =>
        _turns.AskAsync(_ => _tree.Tips.IsHeld(in checkpoint) || _tree.Tips.IsLanded(checkpoint));

    /// <summary>A ground without steps: no lock binds a member in later slots.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="block">Not used.</param>
    /// <param name="chunk">Not used either.</param>
    /// <returns>The ground.</returns>
    public Task<LockGround> FindGroundAsync(ulong slot, Hash256 block, Hash256? chunk = null) =>
        _turns.AskAsync(_ => new LockGround(slot, []) { LandsFrom = _tree.Tips.LandsFrom });

    /// <summary>Finds the slots between a checkpoint and its parent.</summary>
    /// <param name="slot">The checkpoint's slot.</param>
    /// <param name="parent">Hash of its parent's header.</param>
    /// <returns>Null if the parent is not known.</returns>
    public Task<SkippedSlots?> FindSkippedSlotsAsync(ulong slot, Hash256 parent) =>
        _turns.AskAsync(_ => _tree.Tips.FindPassed(slot, parent));
}
