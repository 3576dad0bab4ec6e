using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;

namespace Cloud.Replica.Production;

/// <summary>Finds the block on which a proposer of this process begins or resumes its slot. Called in turns.</summary>
internal sealed class ParentFinder(
    BlockTree tree,
    PendingChunks pending,
    CheckpointBook checkpoints,
    IntendedFlashblocks intents,
    RunningSlot running,
    BlockRules rules,
    Timetable timetable,
    RunAheadGuard? postable,
    bool runsAhead)
{
    /// <summary>Final slots without a lock stay in memory, and are given up if they never get one.</summary>
    internal const int MaxUnlockedSlots = 8;

    /// <summary>Chooses the block that a slot is built on, where the chain is known well enough.</summary>
    internal ParentChoice Choose(ulong slot, bool isSealable, DateTimeOffset now)
    {
        running.Own = running.Own?.Slot == slot ? null : running.Own;
        ParentChoice choice = FindParent(slot, isSealable, now);
        return choice is ParentChoice.Chosen chosen
            && postable?.CheckOwn(slot, chosen.Slot, pending.FindParent(chosen.Block.Hash)?.InHash) is { } stop
                ? new ParentChoice.WaitsForL1(stop)
                : choice;
    }

    /// <summary>What is here of a slot that was being built when the process ended.</summary>
    internal SlotResumption? FindResumption(ulong slot, Address producer, Func<Hash256, bool> isCertified)
    {
        ImmutableArray<ChunkProposal> chunks =
        [
            .. tree.Chain.Where(block => block.Slot == slot && block.Proposal!.Header.Producer == producer)
                .Select(static block => block.Proposal!),
        ];
        PendingSession? open = pending.Find(slot, (uint)chunks.Length) is { Block: { } shown } session
            && shown.Flashblocks[0].Payload.Producer == producer
            ? session
            : null;
        FlashblockPayload? intended = intents.Find(slot, (uint)chunks.Length, producer)?.Payload;
        if (chunks.IsEmpty && open is null && intended?.Base is null)
        {
            return null;
        }

        Hash256 parent = chunks.IsEmpty
            ? open?.ParentHash ?? intended!.Base!.ParentHash
            : chunks[0].Header.Block.ParentHash;
        Hash256 checkpoint = tree.Find(parent) is { } below ? checkpoints.EndingWith(below).Hash : Hash256.Zero;
        ImmutableArray<Hash256> certified = [.. chunks.Select(static chunk => chunk.Header.Hash).Where(isCertified)];
        return new SlotResumption(
            parent, checkpoint, chunks, open is not null || intended is not null, certified, checkpoints.Find(slot));
    }

    /// <summary>An earlier slot's chunk on the head, beside which a slot must not begin yet.</summary>
    internal ParentChoice.ChunkOpen? FindAwaited(ulong slot, bool isSealable, DateTimeOffset now)
    {
        // Flashblocks are no parent, since their proposer may never sign the chunk. Nothing is built beside them
        // either, until the nodes have had the time to seal it. The seal ends that wait once the slot is skipped.
        // A first flashblock counts before it is executed, since its proposer's silo has shown it.
        Hash256 head = tree.Head.Hash;
        if (pending.StandingOn(head).FirstOrDefault(
            one => !one.IsBroken && (one.Block is not null || one.IsExecuting || one.Queue.Count > 0)
                && !tree.Tips.IsOver(one.Slot))
            is { } open)
        {
            ConsensusTimetable times = isSealable ? timetable.Consensus : timetable.Consensus.BetweenOperators;
            return open.Slot < slot && now - timetable.Budgets.OrphanTolerance <= times.ReceiveDeadline(open.Slot)
                ? new(open.Slot, open.Chunk)
                : null;
        }

        // A flashblock that was about to be signed before a crash may be signed, so its slot goes on first.
        return intents.FindBefore(slot, head) is { } intended
            && now <= timetable.Deadlines(intended.Slot).Orphaned
                ? new(intended.Slot, intended.Chunk)
                : null;
    }

    private ParentChoice FindParent(ulong slot, bool isSealable, DateTimeOffset now)
    {
        ExecutedBlock head = tree.Head;
        ulong? headSlot = head.Slot ?? tree.Tips.Restart.Slot;
        if (headSlot >= slot)
        {
            return new ParentChoice.SlotTaken(headSlot.Value);
        }

        if (rules.FindObstacle(slot) is { } obstacle)
        {
            return new ParentChoice.NotSynced(obstacle);
        }

        // Where the chain runs ahead of L1, a lock is as good as L1.
        int limit = runsAhead ? MaxUnlockedSlots
            : timetable.Consensus.Timing.Profile == TimingProfile.Sequential ? 0 : 1;
        ulong locked = tree.Tips.Bound.Number;
        int openSlots = !runsAhead
            ? tree.Tips.UnpublishedSlots
            : tree.Chain.Where(block => block.Number > locked).Select(static block => block.Slot).Distinct().Count();
        if (openSlots > limit)
        {
            return new ParentChoice.TooDeep(openSlots, limit);
        }

        if (FindAwaited(slot, isSealable, now) is { } awaited)
        {
            return awaited;
        }

        (Hash256 checkpoint, bool isExpected) = checkpoints.EndingWith(head);
        return new ParentChoice.Chosen(head.Id, headSlot, checkpoint, isExpected, tree.Tips.FirstSkipped);
    }
}
