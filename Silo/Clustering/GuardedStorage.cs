using System.Collections.Concurrent;
using Cloud.Grains.Signing;
using Orleans.Storage;

namespace Cloud.Silo.Clustering;

/// <summary>Grain storage that notices a slashing-protection record which is older than one that it has seen.</summary>
internal sealed class GuardedStorage(IGrainStorage inner, ClusterGuard guard) : IGrainStorage
{
    // One entry for each key that has a record.
    private readonly ConcurrentDictionary<GrainId, (ulong Writes, DateTimeOffset At)> _seen = new();

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        grainState is IGrainState<LedgerState> ledger
            ? ReadLedgerAsync(stateName, grainId, ledger)
            : inner.ReadStateAsync(stateName, grainId, grainState);

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ulong? writes = (grainState.State as LedgerState)?.Writes;
        try
        {
            await inner.WriteStateAsync(stateName, grainId, grainState);
        }
        catch (Exception exception)
        {
            guard.NoteFailure(exception);
            throw;
        }

        if (writes is not null)
        {
            _seen[grainId] = (writes.Value, guard.Now);
        }
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(stateName, grainId, grainState);

    private async Task ReadLedgerAsync(string stateName, GrainId grainId, IGrainState<LedgerState> ledger)
    {
        (ulong seen, DateTimeOffset at) = _seen.GetValueOrDefault(grainId);
        await inner.ReadStateAsync(stateName, grainId, ledger);
        ulong stored = ledger.RecordExists ? ledger.State!.Writes : 0;
        await guard.VerifyAsync(
            stored < seen ? new($"the record of {grainId.Key} has {stored} of {seen} writes", at) : null);
        if (stored != seen)
        {
            _seen[grainId] = (stored, guard.Now);
        }
    }
}
