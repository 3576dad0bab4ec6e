using Cloud.Duties.Memory;
using Cloud.Gateway.Metrics;

namespace Cloud.Gateway.Flashblocks;

/// <summary>The streams that a process serves. Safe for several threads.</summary>
internal sealed class FlashblockStreams(FlashblockStreamOptions options, GatewayMetrics metrics, MemoryBudget memory)
{
    /// <summary>Frames at a steady interval.</summary>
    public FlashblockStream Merged { get; } = new(options, metrics, memory.OpenHistory());

    /// <summary>Each flashblock as soon as it is shown; null where frames come from another gateway.</summary>
    public FlashblockStream? Single { get; private set; }

    /// <summary>How many read.</summary>
    public int Count => Merged.Count + (Single?.Count ?? 0);

    /// <summary>Begins to serve each flashblock by itself.</summary>
    /// <returns>Its stream.</returns>
    public FlashblockStream AddSingle() => Single ??= new FlashblockStream(options, metrics, memory.OpenHistory());
}
