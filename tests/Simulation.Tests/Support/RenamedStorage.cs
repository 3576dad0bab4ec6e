using Orleans.Storage;

namespace Cloud.Simulation.Tests.Support;

/// <summary>Keeps all states, or one, under other names: to the grains it is another store, empty at first.</summary>
internal sealed class RenamedStorage(IGrainStorage inner, string suffix, string? only = null) : IGrainStorage
{
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ReadStateAsync(NameOf(stateName), grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.WriteStateAsync(NameOf(stateName), grainId, grainState);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(NameOf(stateName), grainId, grainState);

    private string NameOf(string state) => only is null || state == only ? state + suffix : state;
}
