using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>
/// Finds the block that a slot is built on: the one that the slot before ends with, for as long as it can still be on
/// its way.
/// </summary>
internal sealed partial class ParentSearch(
    ulong slot, RollupSettings rollup, ILocal<IBuildingReplica> replica, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits for the parent.</summary>
    /// <param name="key">The proposer's key.</param>
    /// <param name="isWanted">Whether the slot can still begin.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The parent; null where it came too late.</returns>
    internal async Task<ParentChoice.Chosen?> FindAsync(
        ISigningLedger key, Func<bool> isWanted, CancellationToken cancellationToken)
    {
        DateTimeOffset frame = rollup.Timetable.Consensus.FrameStart(slot);
        TimeSpan early = frame - time.GetUtcNow();
        if (early > TimeSpan.Zero)
        {
            await Task.Delay(early, time, cancellationToken);
        }

        LocalBudgets budgets = rollup.Timetable.Budgets;
        DateTimeOffset patience = frame + budgets.Init + budgets.Propagation;
        bool isHeldUp = false;
        while (isWanted())
        {
            switch (await replica.Node.ChooseParentAsync(slot))
            {
                case ParentChoice.Chosen chosen
                    when (time.GetUtcNow() >= patience || IsWhole(chosen)) && await MaySkipAsync(key, chosen):
                    LogParent(logger, slot, chosen.Block.Number, chosen.Slot ?? 0);
                    return chosen;
                case ParentChoice.SlotTaken taken when taken.Slot > slot:
                    LogTaken(logger, slot, taken.Slot);
                    break;
                case ParentChoice.TooDeep deep when !isHeldUp && time.GetUtcNow() >= patience:
                    isHeldUp = true;
                    LogHeldUp(logger, slot, deep.Unpublished, replica.Node.RunAhead is null ? "on L1" : "locked");
                    break;
                case ParentChoice.WaitsForL1 waits when !isHeldUp && time.GetUtcNow() >= patience:
                    isHeldUp = true;
                    LogWaitsForL1(logger, slot, waits.Stop.Cause);
                    break;
                default:
                    break;
            }

            await Task.Delay(Poll, time, cancellationToken);
        }

        return null;
    }

    /// <summary>Whether the key could vote for a checkpoint on this parent.</summary>
    /// <remarks>After a restore no key can for a while, and what was built then would only break promises.</remarks>
    private async Task<bool> MaySkipAsync(ISigningLedger key, ParentChoice.Chosen parent)
    {
        ulong from = parent.Slot + 1 ?? 0;
        if (from >= slot || replica.Node.Options.Chain.Late is null)
        {
            return true;
        }

        LapsedSlots lapsed = await replica.Node.FindLapsedSlotsAsync();
        return key.Refuse(new LockGround(slot, []) { IsLockVote = true, Skipped = new(from, slot, lapsed) }) is null;
    }

    /// <summary>Whether the slot before certainly ends there.</summary>
    private bool IsWhole(ParentChoice.Chosen chosen) =>
        chosen.Slot == slot - 1 ? replica.Node.View.EndsSlot(chosen.Block.Hash, rollup.Timetable.ChunksPerSlot)
            : slot == 0;

    [LoggerMessage(1, LogLevel.Debug, "Slot {Slot} is built on block {Number} of slot {ParentSlot}")]
    private static partial void LogParent(ILogger logger, ulong slot, ulong number, ulong parentSlot);

    [LoggerMessage(2, LogLevel.Warning, "Slot {Slot} is not built: the chain has chunks of slot {Taken}")]
    private static partial void LogTaken(ILogger logger, ulong slot, ulong taken);

    [LoggerMessage(3, LogLevel.Warning, "Slot {Slot} waits: {Unpublished} slots below it are not {Status}")]
    private static partial void LogHeldUp(ILogger logger, ulong slot, int unpublished, string status);

    [LoggerMessage(4, LogLevel.Warning, "Slot {Slot} waits for L1. {Cause}")]
    private static partial void LogWaitsForL1(ILogger logger, ulong slot, string cause);
}
