using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Validators;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.L1.Client;

namespace Cloud.Silo.Governance;

/// <summary>Raises an alarm for each point of the gate that a running rollup on a public L1 lacks.</summary>
internal sealed class GateWatch(
    GovernanceWatch governance,
    IL1Client l1,
    RollupDeployment rollup,
    OwnKeys own,
    AlarmRegistry alarms,
    TimeProvider time) : IDutyService
{
    /// <summary>A reading asks L1 about every validator, and a change of these points takes days.</summary>
    private const int PollInL1Blocks = 100;

    internal static readonly AlarmKind Unsafe = new(
        "rollup-unsafe",
        AlarmSeverity.Degraded,
        "Run the command that the cause names. The chain goes on meanwhile.");

    private readonly TimeSpan _l1Slot = rollup.Genesis.Timing.L1Slot;
    private string[] _raised = [];
    private DateTimeOffset _due;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("check-safeguards", _l1Slot * GovernanceWatch.PollInL1Blocks, time, StepAsync)];

    private async Task StepAsync(CancellationToken token)
    {
        if (time.GetUtcNow() < _due || governance.State is not { } state)
        {
            return;
        }

        OpenPoint[] open;
        try
        {
            open = [.. await RunningGate.ReadAsync(l1, state, own, token), .. RunningGate.CheckIncome(state, rollup)];
        }
        catch (IOException)
        {
            // An L1 that does not answer has its own alarms. The last findings stay, and the next step asks again.
            return;
        }

        foreach (string name in _raised.Except(open.Select(static point => point.Name)))
        {
            alarms.Clear(Unsafe, name);
        }

        foreach (OpenPoint point in open)
        {
            string mend = point.Command is { } command ? $"Mend it with: {command}" : "No command can change that.";
            alarms.Update(Unsafe, $"{point.What} {mend}", point.Name);
        }

        (_raised, _due) = ([.. open.Select(static point => point.Name)], time.GetUtcNow() + (_l1Slot * PollInL1Blocks));
    }
}
