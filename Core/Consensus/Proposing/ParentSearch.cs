using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Production;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// Finds the block that a slot is built on: the one that the slot before ends with, for as long as it can still be on
/// its way.
/// </summary>
internal sealed partial class ParentSearch(
    ulong slot,
    Address self,
    ISigningLedger key,
    AgreementPulse pulse,
    IHandover handover,
    RollupSettings rollup,
    ILocal<IBuildingReplica> replica,
    DutyScope scope)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private DateTimeOffset? _missesSince;
    private DateTimeOffset? _warnAt;

    // An earlier slot that has begun in another process, although this one has seen nothing of it.
    private ulong? _unheard;

    /// <summary>Until when the slot's first flashblock reaches another silo while the next slot waits for it.</summary>
    internal DateTimeOffset ShowsBy => (pulse.Now?.DeadlineOf(slot) ?? Times.SyncedDeadline(slot)) - Times.Timing.Chunk;

    private ConsensusTimetable Times => rollup.Timetable.Consensus;

    /// <summary>Waits for the parent.</summary>
    /// <param name="buildsNow">Whether the first chunk follows at once, which binds the slot to the parent.</param>
    /// <param name="isWanted">Whether the slot can still begin.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The parent; null where it came too late.</returns>
    internal async Task<ParentChoice.Chosen?> FindAsync(
        bool buildsNow, Func<bool> isWanted, CancellationToken cancellationToken)
    {
        DateTimeOffset frame = Times.FrameStart(slot);
        TimeSpan early = frame - scope.Now;
        if (early > TimeSpan.Zero)
        {
            await Task.Delay(early, scope.Time, cancellationToken);
        }

        LocalBudgets budgets = rollup.Timetable.Budgets;
        DateTimeOffset patience = frame + rollup.Timetable.LimitWait(budgets.Init + budgets.Propagation);
        TimeSpan fetchTime = rollup.Timetable.LimitWait(Times.Timing.Chunk);
        bool isHeldUp = false;
        while (isWanted())
        {
            switch (await replica.Node.ChooseParentAsync(slot))
            {
                // An attested chunk is being fetched for adoption. The wait is short, since nobody may have it.
                case ParentChoice.Chosen when pulse.Now?.Missed.Any() == true
                    && scope.Now - (_missesSince ??= scope.Now) < fetchTime:
                    break;
                case ParentChoice.Chosen chosen when pulse.Now is { } now
                    && MayBegin(now, chosen, isPatient: scope.Now < patience):
                    if (!buildsNow || await MayBuildAsync(now, chosen, cancellationToken))
                    {
                        return chosen;
                    }

                    break;
                case ParentChoice.SlotTaken taken when taken.Slot > slot:
                    LogTaken(scope.Logger, slot, taken.Slot);
                    break;
                case ParentChoice.TooDeep deep when !isHeldUp && scope.Now >= patience:
                    isHeldUp = true;
                    LogHeldUp(scope.Logger, slot, deep.Unpublished, replica.Node.RunAhead is null ? "on L1" : "locked");
                    break;
                case ParentChoice.WaitsForL1 waits when !isHeldUp && scope.Now >= patience:
                    isHeldUp = true;
                    LogWaitsForL1(scope.Logger, slot, waits.Stop.Cause);
                    break;
                case ParentChoice.NotSynced behind when !isHeldUp && scope.Now >= patience:
                    isHeldUp = true;
                    LogNotSynced(scope.Logger, slot, behind.Reason);
                    break;
                default:
                    break;
            }

            await Task.Delay(Poll, scope.Time, cancellationToken);
        }

        return null;
    }

    /// <summary>Whether the voting rules let the slot begin on a block, as far as they have seen that block.</summary>
    /// <param name="now">What the rules have seen.</param>
    /// <param name="parent">The block.</param>
    /// <param name="isPatient">Whether the first flashblock of the slot before may still be on its way.</param>
    private bool MayBegin(Situation now, ParentChoice.Chosen parent, bool isPatient)
    {
        bool endsSlot = replica.Node.View.EndsSlot(parent.Block.Hash, rollup.Timetable.ChunksPerSlot);
        return (!isPatient || (parent.Slot + 1 ?? 0) == slot)
            && (now.Chain.Begun is [.., var newest] ? newest + 1 : now.Chain.Top.NextSlot) >= (parent.Slot + 1 ?? 0)
            && new VotingRules(self, key.Voting, now).MayBegin(slot, endsSlot ? parent.Slot : null);
    }

    /// <summary>Whether the slot keeps its parent whatever others do. If not, this brings that about.</summary>
    private async ValueTask<bool> MayBuildAsync(
        Situation now, ParentChoice.Chosen parent, CancellationToken cancellationToken)
    {
        // A slot's last votes have a chunk's time to arrive.
        ulong votedFrom = Math.Min(slot, now.FindOverdueBefore(scope.Now - Times.Timing.Chunk));
        VotingRules rules = new(self, key.Voting, now);
        if (!rules.IsParentSure(slot, votedFrom))
        {
            pulse.OnWaiting(slot);
            if (scope.Now > (_warnAt ??= scope.Now + (Times.Timing.Chunk / 2)))
            {
                _warnAt = DateTimeOffset.MaxValue;
                LogUndecided(scope.Logger, slot, now.Undecided.Slot);
            }

            return false;
        }

        if (rules.FindUnadoptable() is { } first)
        {
            await replica.Node.GiveUpAsync(first);
            pulse.Wake();
            return false;
        }

        if (!await EndUnseenAsync(now, parent, cancellationToken))
        {
            return false;
        }

        LogParent(scope.Logger, slot, parent.Block.Number, parent.Slot ?? 0);
        return true;
    }

    /// <summary>Rule 2: ends this installation's running slots after the parent. False if one has begun.</summary>
    private async ValueTask<bool> EndUnseenAsync(
        Situation now, ParentChoice.Chosen parent, CancellationToken cancellationToken)
    {
        ulong running = Math.Max(now.Undecided.Slot, now.FindOverdueBefore(scope.Now));
        for (ulong unseen = Math.Max(running, parent.Slot + 1 ?? 0); unseen < slot; unseen++)
        {
            if (now.HasProposerOf(unseen) && (unseen == _unheard || !await handover.EndUnusedAsync(
                unseen, now.CommitteeOf(unseen)!.ProposerAt(unseen), cancellationToken)))
            {
                _unheard = unseen;
                return false;
            }
        }

        return true;
    }

    [LoggerMessage(1, LogLevel.Debug, "Slot {Slot} is built on block {Number} of slot {ParentSlot}")]
    private static partial void LogParent(ILogger logger, ulong slot, ulong number, ulong parentSlot);

    [LoggerMessage(2, LogLevel.Warning, "Slot {Slot} is not built: the chain has chunks of slot {Taken}")]
    private static partial void LogTaken(ILogger logger, ulong slot, ulong taken);

    [LoggerMessage(3, LogLevel.Warning, "Slot {Slot} waits: {Unpublished} slots below it are not {Status}")]
    private static partial void LogHeldUp(ILogger logger, ulong slot, int unpublished, string status);

    [LoggerMessage(4, LogLevel.Warning, "Slot {Slot} has no block yet, because the chain waits for L1. {Cause}")]
    private static partial void LogWaitsForL1(ILogger logger, ulong slot, string cause);

    [LoggerMessage(5, LogLevel.Warning, "Slot {Slot} waits for a quorum to decide or skip the slots from {Undecided}")]
    private static partial void LogUndecided(ILogger logger, ulong slot, ulong undecided);

    [LoggerMessage(6, LogLevel.Information, "Slot {Slot} has no block yet, because {Reason}")]
    private static partial void LogNotSynced(ILogger logger, ulong slot, string reason);
}
