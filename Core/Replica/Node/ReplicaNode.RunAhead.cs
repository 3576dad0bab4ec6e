using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Head;

namespace Cloud.Replica.Node;

// How far the node lets the chain run ahead of L1.
public sealed partial class ReplicaNode
{
    // Also without a backlog; null where the contract forces no message.
    private readonly RunAheadGuard? _postable;

    /// <summary>The backlog and its bounds; null where at most two slots may be missing from L1.</summary>
    public RunAheadGuard? RunAhead { get; }

    /// <summary>Checks that a checkpoint is within the bound, and that L1 can accept it once it is locked.</summary>
    /// <param name="header">A checkpoint whose chunks are executed here.</param>
    /// <returns>Why it must not be attested now; null if it may. The answer can change with L1's next block.</returns>
    public Task<RunAheadStop?> CheckRunAheadAsync(CheckpointHeader header)
    {
        ArgumentNullException.ThrowIfNull(header);
        return _postable is { } guard
            ? _turns.AskAsync(_ => guard.CheckProposed(header))
            : Task.FromResult<RunAheadStop?>(null);
    }
}
