using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Signing;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Validation;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Validators;

/// <summary>Goes on where another silo died: what it signed for the slot is shown here, and shown again to all, before anything is built on it.</summary>
internal sealed partial class SlotTakeover(SiloContext silo, SigningLedger ledger, ProposerMessages messages, Address self, ulong slot)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (IGrouping<uint, FlashblockPayload> chunk in (await ledger.FindFlashblocksAsync(slot)).GroupBy(flashblock => flashblock.Chunk).OrderBy(group => group.Key))
        {
            FlashblockPayload[] signed = [.. chunk];
            if (signed[0].Base is { } @base && !Has(chunk.Key))
            {
                LogTakenOver(silo.Logger, slot, chunk.Key, signed.Length);
                await ShowAsync(chunk.Key, signed, @base, cancellationToken);
            }
        }
    }

    private async Task ShowAsync(uint chunk, FlashblockPayload[] signed, FlashblockBase @base, CancellationToken cancellationToken)
    {
        DateTimeOffset deadline = silo.Consensus.ReceiveDeadline(slot);
        if (!silo.Replica.View.HasBlock(@base.ParentHash))
        {
            LogWaits(silo.Logger, slot, chunk, @base.ParentHash);
        }

        while (!silo.Replica.View.HasBlock(@base.ParentHash) && !Has(chunk) && silo.Now < deadline)
        {
            await Task.Delay(Poll, silo.Time, cancellationToken);
        }

        // A busy chunk has hundreds, and nearly all of them came here before the silo died. Their grain may have died with it.
        HashSet<Hash256> known = [];
        foreach (Flashblock flashblock in silo.Replica.FindFlashblocks(slot, chunk))
        {
            known.Add(flashblock.Payload.Hash);
            silo.Duties.Start(DutyKind.Notify, slot, () => silo.Grains.Chunk(slot, chunk).Add(flashblock));
        }

        foreach (FlashblockPayload payload in signed.Where(payload => !known.Contains(payload.Hash)))
        {
            if (await ledger.SignBefore(silo, deadline, payload.Statement.Duty, silo.Rollup.Domains.MessageOf(payload.Statement), cancellationToken: cancellationToken)
                is LedgerOutcome.Signed { Signature: var signature })
            {
                Flashblock whole = new(silo.Rollup.Context, payload, signature);
                await silo.Replica.FlashblockArrivedAsync(new(whole, new Validity.Accepted(self)));
                await messages.Send(whole, cancellationToken);
            }
        }

        while (silo.Replica.FindFlashblocks(slot, chunk).Length < signed.Length && !Has(chunk) && silo.Now < deadline)
        {
            await Task.Delay(Poll, silo.Time, cancellationToken);
        }
    }

    private bool Has(uint chunk) => silo.Replica.View.HasChunk(slot, chunk);

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot}: {Count} flashblocks of chunk {Chunk} were signed before, perhaps by a silo that died")]
    private static partial void LogTakenOver(ILogger logger, ulong slot, uint chunk, int count);

    [LoggerMessage(7, LogLevel.Information, "Slot {Slot}: chunk {Chunk} waits for the block that it stands on, {Parent}")]
    private static partial void LogWaits(ILogger logger, ulong slot, uint chunk, Hash256 parent);
}
