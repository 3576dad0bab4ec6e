using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Settlement.Slashing;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Tells the operator that one of its validators loses stake or its seat. Not thread-safe.</summary>
internal sealed partial class StakeAlarms(AlarmRegistry alarms, ILogger logger)
{
    /// <summary>Also raised by <see cref="StakeFalls"/>.</summary>
    public static readonly AlarmKind Slashed = new(
        "validator-slashed",
        AlarmSeverity.Degraded,
        "Stop any other process that has this key, and find the cause before you register a validator again. "
        + "/api/v1/validators/ADDRESS has the penalty, and /api/v1/evidence its proof. The alarm ends after a week.");

    private static readonly AlarmKind Removed = new(
        "validator-removed",
        AlarmSeverity.Degraded,
        "Withdraw its stake after the exit delay, and register a validator again. The alarm ends after a week.");

    private static readonly AlarmKind Reported = new(
        "validator-reported-absent",
        AlarmSeverity.Degraded,
        "The node answers by itself while the validator does its duties. Check its signer, the links to the other "
        + "members, and the keeper's balance.");

    private HashSet<StakeEvent> _known = [];

    /// <summary>Raises and clears the alarms.</summary>
    /// <param name="recent">The recent events of all validators, oldest first.</param>
    /// <param name="own">The validators that this installation runs.</param>
    public void Observe(IEnumerable<StakeEvent> recent, IReadOnlyCollection<Address> own)
    {
        List<StakeEvent> ours = [.. recent.Where(one => own.Contains(one.Validator))];
        HashSet<StakeEvent> standing = [.. ours.Where(one => one.Kind != StakeEventKind.ReportedAbsent
            || one == ours.FindLast(later => later.Validator == one.Validator && later.Reporter is null))];
        foreach (StakeEvent over in _known.Except(standing))
        {
            if (KindOf(over) is { } kind)
            {
                alarms.Clear(kind, SubjectOf(over));
            }
        }

        foreach (StakeEvent added in standing.Except(_known))
        {
            if (KindOf(added) is { } kind)
            {
                alarms.Raise(kind, CauseOf(added), SubjectOf(added));
            }
            else if (added.Kind == StakeEventKind.Exit)
            {
                LogExit(logger, added.Validator, added.Transaction);
            }
        }

        _known = standing;
    }

    private static AlarmKind? KindOf(StakeEvent one) => one.Kind switch
    {
        StakeEventKind.RemovedAbsent => Removed,
        StakeEventKind.ReportedAbsent => Reported,
        _ => one.IsPenalty ? Slashed : null,
    };

    private static string SubjectOf(StakeEvent one) => $"{one.Validator} {one.Transaction}";

    private static string CauseOf(StakeEvent one)
    {
        string lost = $"has lost {EtherAmount.Text(one.Amount)}";
        string what = one.Kind switch
        {
            StakeEventKind.Equivocation =>
                Invariant($"{lost} and its seat for contradicting signatures in slot {one.Slot}"),
            StakeEventKind.Withholding => Invariant($"{lost} for withholding the locked checkpoint of slot {one.Slot}"),
            StakeEventKind.InvalidCheckpoint => $"{lost} and its seat for an invalid checkpoint",
            StakeEventKind.RemovedAbsent => "has lost its seat, because it did not answer a report of its absence",
            StakeEventKind.ReportedAbsent => "is reported as absent, and loses its seat unless it answers",
            _ => lost,
        };
        return Invariant($"Validator {one.Validator} {what}. ")
            + Invariant($"The evidence is L1 transaction {one.Transaction} in block {one.Block.Number}.");
    }

    [LoggerMessage(1, LogLevel.Warning, "Validator {Validator} leaves the set: L1 transaction {Hash} began its exit")]
    private static partial void LogExit(ILogger logger, Address validator, Hash256 hash);
}
