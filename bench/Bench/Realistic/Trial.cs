using static System.FormattableString;

namespace Cloud.Bench.Realistic;

/// <summary>What came of one rate.</summary>
/// <param name="Rate">Transactions a second.</param>
/// <param name="Miss">Why it did not hold; null if it did.</param>
/// <param name="P50">Latency of a receipt, in ms.</param>
/// <param name="P99">The same.</param>
/// <param name="Faults">The node's major page faults for each transaction.</param>
/// <param name="HeapMiB">The node's managed heap at the end.</param>
/// <param name="Memory">Shares of the limit that the fuller process used; null without a limit.</param>
internal sealed record Trial(
    int Rate, string? Miss, double P50, double P99, double Faults, double HeapMiB, (double Mean, double Peak)? Memory)
{
    /// <summary>CPU time of the node and the follower for each transaction, in µs.</summary>
    public double CpuMicroseconds { get; init; }

    /// <summary>What the folders' device has got from all processes for each; null if they are on none.</summary>
    public double? DeviceBytes { get; init; }

    public override string ToString() =>
        Invariant($"{Rate}/s: p50 {P50:F1} ms, p99 {P99:F1} ms, {Faults:F1} page faults each")
        + Invariant($", {CpuMicroseconds:F0} µs, {DeviceBytes / 1000:F1} kB")
        + (Memory is var (mean, peak) ? Invariant($", {mean:P0} of the memory, {peak:P0} at most") : "")
        + $": {Miss ?? "holds"}";
}
