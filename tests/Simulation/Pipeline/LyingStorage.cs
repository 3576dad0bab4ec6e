using Cloud.Grains.State;
using Cloud.Silo.Logs;
using Orleans.Storage;

namespace Cloud.Simulation.Pipeline;

/// <summary>A planted defect: a grain storage that calls the signing ledger's records durable and keeps none of them.</summary>
internal sealed class LyingStorage(IGrainStorage inner) : IGrainStorage
{
    private int _version;

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        Lies(stateName) ? Task.CompletedTask : inner.ReadStateAsync(stateName, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (!Lies(stateName))
        {
            return inner.WriteStateAsync(stateName, grainId, grainState);
        }

        grainState.ETag = $"{++_version}";
        grainState.RecordExists = true;
        return Task.CompletedTask;
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => inner.ClearStateAsync(stateName, grainId, grainState);

    private static bool Lies(string state) => state is GrainStates.Ledger or GrainLogStore.State;
}
