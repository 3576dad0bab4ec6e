namespace Cloud.Load;

/// <param name="Program">The product's program.</param>
/// <param name="Rollups">How many rollups the process hosts.</param>
/// <param name="Validators">Size of each committee.</param>
/// <param name="Duration">How long is measured, after all of them run.</param>
/// <param name="Pause">Time between two transactions of a rollup.</param>
/// <param name="Tps">Transfers a second of the one that is busy in the end; 0 for none.</param>
/// <param name="MemoryMiB">Memory of the process, MiB.</param>
/// <param name="Port">Where all rollups are served.</param>
/// <param name="Logs">Whether the process logs what its grains do.</param>
internal sealed record RollupsOptions(string Program, int Rollups, int Validators, TimeSpan Duration, TimeSpan Pause, int Tps, int MemoryMiB, int Port, bool Logs)
{
    /// <summary>How long the busy one is measured, after a warm-up.</summary>
    internal required TimeSpan Busy { get; init; }
}
