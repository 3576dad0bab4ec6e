using Orleans.Storage;

namespace Cloud.Simulation.Tests.Support;

/// <summary>Keeps states under other names: to the grains it is another store, which is empty at first.</summary>
internal sealed class RenamedStorage(IGrainStorage inner, string suffix) : IGrainStorage
{
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ReadStateAsync(stateName + suffix, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.WriteStateAsync(stateName + suffix, grainId, grainState);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(stateName + suffix, grainId, grainState);
}
