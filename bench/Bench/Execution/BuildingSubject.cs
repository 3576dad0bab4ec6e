namespace Cloud.Bench.Execution;

/// <summary>./bench.sh building.</summary>
internal sealed class BuildingSubject : ISubject
{
    /// <inheritdoc/>
    public string Name => "building";

    /// <inheritdoc/>
    public string Summary => "block building only: mempool, builder, verifier, state root overhead, lateness, memory";

    /// <inheritdoc/>
    public Task RunAsync(BenchRun bench, CancellationToken cancellation) => BuildingMeasurements.MeasureAsync(bench, cancellation);
}
