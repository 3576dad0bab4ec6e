using Cloud.Consensus.Duties;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Microsoft.Extensions.Logging;

namespace Cloud.Batches;

/// <summary>Fills the transactions into flashblocks that list batches, and passes all flashblocks on in the order in which they came. For the silo's turns.</summary>
internal sealed partial class FlashblockFiller(CertifiedBatches batches, PipelineOptions options, DutyScope scope)
{
    private Task _last = Task.CompletedTask;

    internal void Take(Flashblock flashblock, Func<Flashblock, Task> pass) =>
        Enqueue(flashblock.Payload.Slot, Task.FromResult<Flashblock?>(flashblock), pass);

    /// <summary>One whose batches do not come in time is left out: the replica sees the gap, and pulls it whole from its chunk's grain.</summary>
    internal void Take(ListedFlashblock listed, Func<Flashblock, Task> pass) =>
        Enqueue(null, FillAsync(listed).Within(options.ResendAfter, scope), pass);

    private void Enqueue(ulong? slot, Task<Flashblock?> filled, Func<Flashblock, Task> pass)
    {
        Task before = _last;
        _last = scope.Runner.RunAsync(DutyKind.Import, slot, () => PassAsync(before, filled, pass));
    }

    private static async Task PassAsync(Task before, Task<Flashblock?> filled, Func<Flashblock, Task> pass)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (await filled is { } flashblock)
        {
            await pass(flashblock);
        }
    }

    private async Task<Flashblock?> FillAsync(ListedFlashblock listed)
    {
        if (listed.Check() is { } refusal)
        {
            return Refuse(refusal);
        }

        Task<Batch?>[] coming = [.. listed.Certificates.Select(certificate => batches.TakeAsync(certificate))];
        Batch[] found = new Batch[coming.Length];
        for (int i = 0; i < found.Length; i++)
        {
            if (await coming[i] is not { } batch)
            {
                return Refuse(new BatchRefusal(BatchFault.NotAvailable, $"batch {listed.Certificates[i].Header.Hash} has no good certificate, or nobody serves it"));
            }

            found[i] = batch;
        }

        return listed.TryFill(found, out Flashblock? flashblock) is { } misfit ? Refuse(misfit) : flashblock;
    }

    private Flashblock? Refuse(BatchRefusal refusal)
    {
        LogRefused(scope.Logger, refusal.Fault, refusal.Detail);
        return null;
    }

    [LoggerMessage(1, LogLevel.Information, "Rejected a flashblock that lists batches: {Fault}, {Detail}")]
    private static partial void LogRefused(ILogger logger, BatchFault fault, string detail);
}
