namespace Cloud.Load.Age;

/// <summary>What a chain's node costs. Each figure is a median.</summary>
/// <param name="ReadySeconds">From the start of the process until it is ready and has read L1's newest block.</param>
/// <param name="L1Requests">Requests to L1 in that time.</param>
/// <param name="HeapMiB">The managed heap after a collection, under load.</param>
/// <param name="P50Ms">Latency of a preconfirmation under load.</param>
/// <param name="ReceiptMs">Latency of the receipt of a transaction of any age.</param>
/// <param name="LogsMs">Latency of a log query at any age.</param>
internal sealed record AgeFigures(
    double ReadySeconds, double L1Requests, double HeapMiB, double P50Ms, double ReceiptMs, double LogsMs)
{
    /// <summary>Preconfirmations per second of the load.</summary>
    public double Tps { get; init; }

    /// <summary>Each figure with its unit, under the name that its ratio has.</summary>
    internal (string Name, string Unit, double Value)[] Named =>
    [
        ("ready", "s", ReadySeconds),
        ("l1Requests", "", L1Requests),
        ("heap", "MiB", HeapMiB),
        ("p50", "ms", P50Ms),
        ("receipt", "ms", ReceiptMs),
        ("logs", "ms", LogsMs),
    ];
}
