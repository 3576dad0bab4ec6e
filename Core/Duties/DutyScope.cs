using Microsoft.Extensions.Logging;

namespace Cloud.Duties;

/// <summary>What every duty runs with. It holds nothing of a chain, so it hides no dependency between duties.</summary>
/// <param name="Runner">Runs background work, and reports its failures.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The log.</param>
/// <param name="Stopped">Ends with the process.</param>
internal sealed record DutyScope(DutyRunner Runner, TimeProvider Time, ILogger Logger, CancellationToken Stopped)
{
    /// <summary>The present.</summary>
    public DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>Waits, and throws if the process stops first.</summary>
    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, Time, Stopped);
}
