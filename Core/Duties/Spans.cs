using System.Diagnostics;

namespace Cloud.Duties;

/// <summary>The tracing spans of one rollup in one process. Thread-safe.</summary>
public sealed class Spans : IDisposable
{
    /// <summary>The name that an OpenTelemetry listener subscribes to.</summary>
    public const string SourceName = "PreconfCloud";

    /// <summary>Each rollup of a process has its own instance, by which its exporter knows its spans.</summary>
    public ActivitySource Source { get; } = new(SourceName);

    /// <summary>Starts a span as the root of a trace. Call it in an async method.</summary>
    /// <param name="name">The step, such as <c>build</c>.</param>
    /// <param name="slot">Its slot, if it has one.</param>
    /// <returns>Null, without any allocation, if nobody listens.</returns>
    public Activity? Start(string name, ulong? slot = null)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        // Each duty starts the next one, so the ambient span would chain unrelated work into one endless trace.
        Activity.Current = null;
        return Source.StartActivity(name)?.SetTag("preconf.slot", (long?)slot);
    }

    /// <inheritdoc/>
    public void Dispose() => Source.Dispose();
}
