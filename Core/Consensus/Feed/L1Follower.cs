using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;

namespace Cloud.Consensus.Feed;

/// <summary>Feeds the silo's replica from L1.</summary>
internal sealed class L1Follower(Residents residents, IL1 l1, RollupSettings rollup, ILocal<IImportingReplica> replica)
{
    private DateTimeOffset? _time;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (L1Update update in l1.FollowAsync(replica.Node.View.L1Head, cancellationToken))
        {
            await replica.Node.FollowL1Async(update, cancellationToken);
            if (update is L1Update.Block block)
            {
                _time = block.Timestamp;
            }

            // Messages from L1 are a reason to build, as transactions are.
            residents.OnAvailable();
        }
    }

    /// <summary>What L1 has before a proposer's checkpoint; null until that is clear.</summary>
    internal async Task<ParentStanding?> FindStanding(CheckpointHeader own, DateTimeOffset now)
    {
        (ulong slot, Hash256 parent) = (own.Slot, own.Parent);

        // Read before the tip: a parent that lands in between would be in neither.
        bool isParentLocked = replica.Node.View.Locks.Any(held => held.Checkpoint.Hash == parent);
        L1Tip tip = await replica.Node.FindL1TipAsync();
        if (IsBacklogged(own, now))
        {
            return new ParentStanding.Backlogged();
        }

        if (parent.IsZero && tip.Checkpoint is null)
        {
            // The first checkpoint waits for no other; what is bad goes in its transaction.
            return new ParentStanding.Nothing();
        }

        if (tip.Checkpoint is { } checkpoint && checkpoint == parent && !parent.IsZero)
        {
            // Also where bad ones stand above it: they go in the transaction that posts this one.
            return new ParentStanding.Landed(checkpoint);
        }

        // Until the inclusion window of the slot before is over on L1, its checkpoint can still land.
        if (_time is not { } time
            || rollup.Timetable.Consensus.SlotAt(time + rollup.Timetable.Consensus.Timing.L1Slot) is not { } next
            || next < slot + (ulong)rollup.Timetable.Consensus.Timing.InclusionWindow - 1)
        {
            return null;
        }

        if (isParentLocked || replica.Node.View.Locks.Any(held => held.Checkpoint.Hash == parent))
        {
            // Somebody posts it late.
            return null;
        }

        return tip.IsBad ? new ParentStanding.InvalidAttestations()
            : tip.Checkpoint is { } landed ? new ParentStanding.Landed(landed)
            : new ParentStanding.Nothing();
    }

    /// <summary>Whether a checkpoint is on L1 already, or is locked and too late for its proposer to post it.</summary>
    private bool IsBacklogged(CheckpointHeader own, DateTimeOffset now)
    {
        ReplicaView view = replica.Node.View;
        ulong last = own.FirstBlock + own.Chunks - 1;
        return replica.Node.RunAhead is not null
            && (last <= view.Tips.Checkpointed.Number
                || (view.Locks.Any(held => held.Checkpoint == own)
                    && now >= rollup.Timetable.Consensus.AttestationDeadline(own.Slot)))
            && view.FindHeader(last)?.ComputeHash() == own.BlockHash;
    }
}
