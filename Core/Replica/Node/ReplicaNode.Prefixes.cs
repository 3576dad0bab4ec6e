using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Replica.Node;

// Prefixes: checkpoints of a slot's first chunks, which are attested with those chunks.
public sealed partial class ReplicaNode
{
    /// <summary>The prefix at the checkpointed tip that a lock can still replace; null for none.</summary>
    public CheckpointHeader? ReplaceablePrefix => _view.ReplaceablePrefix;

    /// <summary>The first slot whose lock can still change what L1 has.</summary>
    public ulong LockableFrom => ReplaceablePrefix?.Slot ?? View.CheckpointedSlot + 1 ?? 0;

    /// <summary>Whether a checkpoint is held, or is on L1 and has only to settle.</summary>
    /// <param name="checkpoint">Hash of its header.</param>
    public Task<bool> IsHeldOrSettlingAsync(Hash256 checkpoint) =>
        _turns.AskAsync(_ => _tree.Tips.IsHeld(in checkpoint) || _tree.Tips.IsSettling(checkpoint));

    private CheckpointHeader? FindPrefix(in Hash256 last) =>
        _tree.Find(in last) is { } block && _checkpoints.FindPrefix(block) is { } prefix
        && RunAhead?.CheckProposed(prefix) is null
            ? prefix
            : null;
}
