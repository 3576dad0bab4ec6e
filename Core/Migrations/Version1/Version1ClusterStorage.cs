using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Protocol.Primitives;
using Orleans.Storage;

namespace Cloud.Migrations.Version1;

/// <summary>Storage of a cluster that may hold states of format version 1, whose keys do not name a rollup. What must outlive an upgrade is taken over when its grain reads it for the first time.</summary>
/// <remarks>Tallies stay behind: certificates went out, and silos have what was proposed.</remarks>
/// <param name="storage">The cluster's storage.</param>
internal sealed class Version1ClusterStorage(IGrainStorage storage) : IGrainStorage
{
    private const int Watermarks = 6;

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await storage.ReadStateAsync(stateName, grainId, grainState);
        if (grainState.RecordExists || OldIdOf(grainId) is not { } old)
        {
            return;
        }

        GrainState<T> found = new();
        await storage.ReadStateAsync(stateName, old, found);
        if (!found.RecordExists)
        {
            return;
        }

        grainState.State = found.State is LedgerState ledger ? (T)(object)await TakeOverAsync(stateName, old, new GrainState<LedgerState>(ledger, found.ETag)) : found.State!;

        // Where another activation has done the same this conflicts, and the grain reads again.
        await storage.WriteStateAsync(stateName, grainId, grainState);
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => storage.WriteStateAsync(stateName, grainId, grainState);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => storage.ClearStateAsync(stateName, grainId, grainState);

    private static GrainId? OldIdOf(GrainId grain)
    {
        string key = grain.Key.ToString()!;
        return grain.Type.ToString() switch
        {
            "validator" when GrainKeys.TryReadValidator(key, out _, out Address validator) => GrainId.Create(grain.Type, validator.ToString()),
            "publisher" or "slasher" => GrainId.Create(grain.Type, "rollup"),
            _ => null,
        };
    }

    /// <summary>Closes an old ledger, so that a process of the older version that still runs signs nothing more, and gives what it held. The record keeps that behind the watermarks which the older version reads.</summary>
    private async Task<LedgerState> TakeOverAsync(string stateName, GrainId old, GrainState<LedgerState> found)
    {
        while (found.State!.Watermarks.Length == Watermarks)
        {
            ulong[] closed = [.. Enumerable.Repeat(ulong.MaxValue, Watermarks), .. found.State.Watermarks];
            GrainState<LedgerState> next = new(found.State with { Watermarks = closed }, found.ETag);
            try
            {
                await storage.WriteStateAsync(stateName, old, next);
                found = next;
            }
            catch (InconsistentStateException)
            {
                // It has signed in between: that counts too.
                await storage.ReadStateAsync(stateName, old, found);
            }
        }

        return found.State with { Watermarks = found.State.Watermarks[Watermarks..] };
    }
}
