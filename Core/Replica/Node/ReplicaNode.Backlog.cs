using Cloud.Deployment.Genesis;
using Cloud.Execution.State;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Options;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

// What a node needs to run ahead of L1.
public sealed partial class ReplicaNode
{
    /// <summary>Finds how far the node has the locks of the backlog.</summary>
    /// <returns>Null while the node lacks a checkpoint that L1 has.</returns>
    public Task<LockCoverage?> FindLockCoverageAsync() =>
        _turns.AskAsync(_ => _tree.Tips.Checkpoints.FindLockCoverage());

    /// <summary>Finds the lock of a slot that is not settled, also if the node lacks its blocks.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Null if it is not here.</returns>
    public Task<LockCertificate?> FindLockAsync(ulong slot) =>
        _turns.AskAsync(_ => _tree.Tips.Checkpoints.FindLock(slot));

    /// <summary>Gives back the inbox after a start without L1. The journal does not keep it.</summary>
    /// <param name="head">The newest L1 block on disk. It has no effect unless the journal ends with it too.</param>
    /// <returns>Whether it was taken.</returns>
    public Task<bool> RecallInboxAsync(L1Update.Block head)
    {
        ArgumentNullException.ThrowIfNull(head);
        return _turns.AskAsync(now => _inputs.RecallInbox(head, now));
    }

    /// <summary>The chain's next checkpoint, if it consumes a message that L1 has lost and not replaced.</summary>
    /// <param name="inbox">The inbox at L1's head.</param>
    /// <returns>Null for none. Otherwise the chain waits until anybody sends a deposit.</returns>
    public Task<CheckpointHeader?> FindAwaitingDepositAsync(Inbox inbox) =>
        _turns.AskAsync(_ => _inputs.FindAwaitingDeposit(inbox));

    /// <summary>The options with room for the rollup's backlog, where locks bind.</summary>
    private static ReplicaOptions WithBacklog(ReplicaOptions options, GenesisConfig genesis)
    {
        if (genesis.Backlog is not { MaxSlots: var slots } || !options.Chain.Late.IsPossible)
        {
            return options;
        }

        // The history counts from the stored head, and must reach as far below L1's tips as it does without a backlog.
        double history = options.State.HistoryBlocks + ((double)slots * genesis.Timing.MaxChunksPerSlot);
        return options with
        {
            Chain = options.Chain with { BacklogSlots = slots },
            State = options.State with { HistoryBlocks = (int)Math.Min(history, WorldStateOptions.AllBlocks) },
        };
    }
}
