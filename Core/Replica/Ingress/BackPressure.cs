using Cloud.Replica.Head;

namespace Cloud.Replica.Ingress;

/// <summary>Says why the node accepts no transactions for now. Thread-safe.</summary>
internal sealed class BackPressure(RunAheadGuard? runAhead, Func<bool> isDiskOverdue)
{
    /// <summary>Why the node takes no transaction of a client at present; null if it does.</summary>
    internal SubmitOutcome? FindStop() =>
        runAhead?.Reject() is { } stop ? new SubmitOutcome.WaitsForL1(stop) : FindSlowDisk();

    /// <summary>More transactions, whoever sends them, would make blocks that only memory can hold.</summary>
    internal SubmitOutcome.Overloaded? FindSlowDisk() => isDiskOverdue() ? new("the disk's write rate") : null;
}
