using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Duties;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Validators;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Node;
using Cloud.Settlement.Keeping;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Governance;

/// <summary>Counts attendance in each slot, and runs the <see cref="RollCall"/> a few times in each window.</summary>
/// <param name="sender">Sends the steps.</param>
/// <param name="keys">The validators' keys in this process.</param>
/// <param name="deployed">The validators of the deployment, if this installation made it.</param>
/// <param name="isDuty">Whether this process does what has to be done once on L1.</param>
/// <param name="reports">See <see cref="SiloOptions.ReportsAbsent"/>.</param>
/// <param name="replica">Has the timetable.</param>
/// <param name="client">L1.</param>
/// <param name="grains">The slasher has the reports on slots.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
/// <param name="residents">The validators that run in this process.</param>
/// <param name="cluster">The other silos' keys; null outside a cluster.</param>
/// <param name="hosted">Knows the hosted validators of all silos; null where there are none.</param>
internal sealed partial class RollCallService(
    RollCallSender sender,
    Func<IReadOnlyList<IL1Signer>> keys,
    ImmutableArray<Address> deployed,
    Func<bool> isDuty,
    bool reports,
    ReplicaNode replica,
    IL1Client client,
    RollupGrains grains,
    TimeProvider time,
    ILogger<RollCallService> logger,
    Residents residents,
    KeyHolders? cluster = null,
    IValidatorControl? hosted = null) : IDutyService
{
    /// <summary>So an answer that fails has several more chances.</summary>
    private const int StepsPerWindow = 8;

    private readonly AttendanceStreaks _attendance = new();
    private ulong _nextSlot;
    private DateTimeOffset _due;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("roll-call", replica.Genesis.Timing.Slot, time, RunAsync) with { WaitsFirst = true }];

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!(isDuty() || Answering().Count > 0)
            || replica.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) is not { } slot)
        {
            return;
        }

        try
        {
            // Late attestations still arrive for the newest slots.
            await CountAsync(slot - Math.Min(slot, (ulong)replica.Genesis.Timing.InclusionWindow), cancellationToken);
        }
        finally
        {
            // A validator's answer must not depend on the count.
            await StepAsync(cancellationToken);
        }
    }

    /// <summary>The silo with the duty may lack a key. Then the silo that runs the validator signs for it.</summary>
    private IReadOnlyList<IL1Signer> Answering() => isDuty()
        ? keys()
        : [.. keys().Where(key =>
            residents.Validators.ContainsKey(key.Address) && cluster?.IsHeldBySome(key.Address) == true)];

    private async Task CountAsync(ulong through, CancellationToken cancellationToken)
    {
        ulong from = Math.Max(_nextSlot, through - Math.Min(through, 4 * AttendanceStreaks.Limit));
        foreach (SlotReport report in await grains.Slasher().Reports(from, through).WaitAsync(cancellationToken))
        {
            _attendance.Add(
                [.. report.Members.Select(static member => (member.Member, member.Attendance != Attendance.Missed))]);
            _nextSlot = report.Slot + 1;
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        if (time.GetUtcNow() < _due
            || await sender.ReadWindowAsync(cancellationToken).OrNullAsync() is not { } window)
        {
            return;
        }

        HashSet<Address> own = [.. keys().Select(static key => key.Address), .. deployed, .. hosted?.Validators ?? []];
        RollCall call = new(sender, client, replica.Genesis.Rollup, _attendance);
        DateTimeOffset due = time.GetUtcNow() + (window / StepsPerWindow);
        foreach ((string step, Address validator, ContractCallOutcome outcome)
            in await call.StepAsync(Answering(), own, reports, cancellationToken))
        {
            if (outcome is ContractCallOutcome.Delayed delayed)
            {
                LogDelayed(step, validator, delayed.Reason);
                due = default;
            }
            else
            {
                LogSent(step, validator);
            }
        }

        _due = due;
    }

    [LoggerMessage(1, LogLevel.Warning, "Roll call: the {Step} for validator {Validator} is on L1")]
    private partial void LogSent(string step, Address validator);

    [LoggerMessage(2, LogLevel.Warning, "Roll call: the {Step} for {Validator} failed, retrying: {Reason}")]
    private partial void LogDelayed(string step, Address validator, string reason);
}
