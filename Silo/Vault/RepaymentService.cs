using Cloud.Deployment.Governance;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Vault;
using Cloud.Silo.Health;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Vault;

/// <summary>Takes the steps of a <see cref="RepaymentKeeper"/>, on the silo that has the duties on L1.</summary>
/// <remarks>It takes one in each slot. Once none is left, it asks L1 again after half an epoch.</remarks>
internal sealed partial class RepaymentService(
    RepaymentKeeper keeper,
    RepaymentService.Plan plan,
    Func<bool> isDuty,
    ReplicaNode replica,
    RollupL1 l1,
    GovernanceWatch governance,
    AlarmRegistry alarms,
    TimeProvider time,
    ILogger<RepaymentService> logger) : IDutyService
{
    private DateTimeOffset _idleUntil;

    /// <summary>Finds the steps of the node's role.</summary>
    internal delegate Task<RepaymentKeeper.Step[]> Plan(
        RepaymentKeeper keeper, TreasuryState treasury, L1Block head, CancellationToken token);

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Every("claim-repayments", replica.Genesis.Timing.Slot, time, StepAsync)
            with { Alarm = NodeAlarms.L1DutiesFailed },
    ];

    private async Task StepAsync(CancellationToken token)
    {
        if (!isDuty())
        {
            keeper.Forget();
            alarms.Update(NodeAlarms.ValidatorKeyShared, null);
            return;
        }

        if (time.GetUtcNow() < _idleUntil || l1.View is not { } view
            || governance.State?.Treasury is not { } treasury)
        {
            return;
        }

        RepaymentKeeper.Step[] steps;
        try
        {
            steps = await plan(keeper, treasury, view.Head, token);
        }
        catch (L1Exception exception)
        {
            LogUnread(exception.Message);
            return;
        }

        alarms.Update(NodeAlarms.ValidatorKeyShared, keeper.Shared.Count == 0
            ? null
            : $"Another installation has enrolled {string.Join(", ", keeper.Shared)} with the treasury, so it has "
                + "that key too. Conflicting signatures cost the stake.");
        foreach (RepaymentKeeper.Step step in steps)
        {
            ContractCallOutcome outcome = await step.SendAsync(token);
            if (outcome is ContractCallOutcome.Mined)
            {
                LogMined(step.Name);
                return;
            }

            // A refusal is usual: a validator waits for the set or has left it, or somebody else was quicker.
            LogFailed(outcome is ContractCallOutcome.Refused ? LogLevel.Debug : LogLevel.Warning, step.Name, outcome);
        }

        _idleUntil = time.GetUtcNow() + (replica.Genesis.Timing.Slot * replica.Genesis.Committee.SlotsPerEpoch / 2);
    }

    [LoggerMessage(1, LogLevel.Information, "Mined on L1: {Step}")]
    private partial void LogMined(string step);

    [LoggerMessage(EventId = 2, Message = "Not mined on L1: {Step}: {Outcome}")]
    private partial void LogFailed(LogLevel level, string step, ContractCallOutcome outcome);

    // L1 has alarms of its own.
    [LoggerMessage(3, LogLevel.Debug, "The treasury's workers cannot be read: {Reason}")]
    private partial void LogUnread(string reason);
}
