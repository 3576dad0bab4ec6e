using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Cluster;

/// <summary>
/// Goes on where another silo died: what it signed for the slot is shown here, and shown again to all, before anything
/// is built on it.
/// </summary>
internal sealed partial class SlotTakeover(
    ISigningLedger ledger,
    ProposalRelay relay,
    Address self,
    ulong slot,
    RollupSettings rollup,
    ILocal<IImportingReplica> replica,
    FlashblockCopies copies,
    DutyScope scope)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<FlashblockPayload>? found = null;
        await scope.Runner.RetryAsync(
            DutyKind.Propose,
            slot,
            new RetryPolicy(rollup.Timetable.Consensus.ReceiveDeadline(slot), DeadlineCheck.AfterEachFailure),
            async _ => (found = await ledger.FindFlashblocksAsync(slot)) is not null,
            cancellationToken);
        foreach (IGrouping<uint, FlashblockPayload> chunk in (found ?? []).GroupBy(static one => one.Chunk))
        {
            FlashblockPayload[] signed = [.. chunk];
            if (signed[0].Base is { } @base && !IsDone(chunk.Key))
            {
                LogTakenOver(scope.Logger, slot, chunk.Key, signed.Length);
                await ShowAsync(chunk.Key, signed, @base, cancellationToken);
            }
        }
    }

    private async Task ShowAsync(
        uint chunk, FlashblockPayload[] signed, FlashblockBase @base, CancellationToken cancellationToken)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.ReceiveDeadline(slot);
        if (!replica.Node.View.HasBlock(@base.ParentHash))
        {
            LogWaits(scope.Logger, slot, chunk, @base.ParentHash);
        }

        while (!replica.Node.View.HasBlock(@base.ParentHash) && !IsDone(chunk) && scope.Now < deadline)
        {
            await Task.Delay(Poll, scope.Time, cancellationToken);
        }

        if (IsDone(chunk))
        {
            return;
        }

        // A busy chunk has hundreds, and nearly all of them came here before the silo died. Their grain may have died
        // with it.
        HashSet<Hash256> known = [];
        foreach (Flashblock flashblock in replica.Node.FindFlashblocks(slot, chunk))
        {
            known.Add(flashblock.Payload.Hash);
            copies.Add(flashblock);
        }

        foreach (FlashblockPayload payload in signed.Where(payload => !known.Contains(payload.Hash)))
        {
            if (await ledger.SignBefore(scope.Runner, deadline, payload, cancellationToken)
                is LedgerOutcome.Signed { Signature: var signature })
            {
                Flashblock whole = new(rollup.Context, payload, signature);
                await replica.Node.FlashblockArrivedAsync(new(whole, new Validity.Accepted(self)));
                relay.Send(whole);
            }
        }

        while (replica.Node.FindFlashblocks(slot, chunk).Length < signed.Length && !IsDone(chunk)
            && scope.Now < deadline)
        {
            await Task.Delay(Poll, scope.Time, cancellationToken);
        }
    }

    // The view has no chunks that are final, or that came from L1. What L1 lacks of such a slot can no longer be added.
    private bool IsDone(uint chunk) =>
        replica.Node.View.HasChunk(slot, chunk) || replica.Node.View.CheckpointedSlot >= slot;

    [LoggerMessage(1, LogLevel.Information,
        "Slot {Slot}: {Count} flashblocks of chunk {Chunk} were signed before, perhaps by a silo that died")]
    private static partial void LogTakenOver(ILogger logger, ulong slot, uint chunk, int count);

    [LoggerMessage(
        7, LogLevel.Information, "Slot {Slot}: chunk {Chunk} waits for its parent block, {Parent}")]
    private static partial void LogWaits(ILogger logger, ulong slot, uint chunk, Hash256 parent);
}
