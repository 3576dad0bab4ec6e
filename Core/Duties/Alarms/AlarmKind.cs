namespace Cloud.Duties.Alarms;

/// <summary>A condition that an operator must know of. Declare one as a static field and list it in the docs.</summary>
/// <param name="Name">In kebab case. It is a label of metrics and the name of a health check: never rename it.</param>
/// <param name="Severity">What it means for readiness.</param>
/// <param name="Remedy">What the operator does about it, in full sentences.</param>
public sealed record AlarmKind(string Name, AlarmSeverity Severity, string Remedy)
{
    /// <summary>L1 has header fields that this release does not know.</summary>
    public static AlarmKind L1HeaderUnknown { get; } = new(
        "l1-header-unknown",
        AlarmSeverity.Degraded,
        "L1 has had a fork that this release does not know. Upgrade Preconf Cloud.");

    /// <summary>An endpoint of L1 fails, or is slow or behind. The subject is its place and host.</summary>
    public static AlarmKind L1EndpointFailing { get; } = new(
        "l1-endpoint-failing",
        AlarmSeverity.Degraded,
        "Repair or replace that endpoint. Meanwhile the node uses the others of --l1, if there are any.");

    /// <summary>A transaction on L1 cannot be sent or is stuck. The subject is the sender's address.</summary>
    public static AlarmKind L1TransactionStuck { get; } = new(
        "l1-transaction-stuck",
        AlarmSeverity.Degraded,
        "Check the key's balance, its pending transactions, the fee caps and the L1 endpoint.");

    /// <summary>
    /// For events that nothing clears: the alarm ends this long after it was last raised. Null: it lasts until it is
    /// cleared.
    /// </summary>
    public TimeSpan? Lifetime { get; init; }
}
