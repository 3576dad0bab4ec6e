using Cloud.Grains.Signing;
using Orleans.Storage;

namespace Cloud.Silo.States;

/// <summary>Grain storage that notices a slashing-protection record which its table has lost.</summary>
/// <remarks>On Azure the table can be lost while the blobs stay, so each row has a mark in a blob.</remarks>
/// <param name="states">The storage with the table.</param>
/// <param name="blobs">The storage of the marks.</param>
/// <param name="onLoss">Stores that signatures may be lost, so that the keys sit out.</param>
internal sealed class MarkedLedgers(IGrainStorage states, IGrainStorage blobs, Func<string, Task> onLoss)
    : IGrainStorage
{
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await states.ReadStateAsync(stateName, grainId, grainState);
        if (grainState is not IGrainState<LedgerState> { RecordExists: false })
        {
            return;
        }

        GrainState<LedgerState> mark = new();
        await blobs.ReadStateAsync(stateName, grainId, mark);
        if (mark.RecordExists)
        {
            // The empty row keeps the next read from reporting the same loss.
            await onLoss($"the table has no record of {grainId.Key}");
            await states.WriteStateAsync(stateName, grainId, grainState);
        }
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (grainState is IGrainState<LedgerState> { ETag: null } first)
        {
            await blobs.WriteStateAsync(stateName, grainId, new GrainState<LedgerState>(first.State!.Closed()));
        }

        await states.WriteStateAsync(stateName, grainId, grainState);
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        states.ClearStateAsync(stateName, grainId, grainState);
}
