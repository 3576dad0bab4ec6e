using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Vault;
using Cloud.Silo.Health;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Vault;

/// <summary>Runs the <see cref="VaultKeeper"/> once in each slot, on the silo that has the duties on L1.</summary>
internal sealed partial class VaultService(
    VaultKeeper keeper,
    Func<bool> isDuty,
    ReplicaNode replica,
    RollupL1 l1,
    GovernanceWatch governance,
    TimeProvider time,
    ILogger<VaultService> logger) : IDutyService
{
    /// <summary>
    /// Adds the service where the rollup has a vault. Fees that were paid with unbacked ether would take users'
    /// deposits out of the portal, so such a rollup gets none.
    /// </summary>
    public static void AddTo(
        IServiceCollection services,
        RollupDeployment deployment,
        L1Sender sender,
        Func<IServiceProvider, Func<bool>> isDuty)
    {
        if (deployment is { Portal: { } portal, Genesis: var genesis }
            && VaultContract.PaidTreasuryOf(genesis) is not null)
        {
            services.AddDuties(all =>
            {
                ReplicaL2Reader l2 = new(all.GetRequiredService<ReplicaNode>());
                VaultReader reader = new(all.GetRequiredService<IL1Client>(), l2, genesis.Rollup, portal);
                return ActivatorUtilities.CreateInstance<VaultService>(
                    all, new VaultKeeper(sender, reader), isDuty(all));
            });
        }
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Every("collect-fees", replica.Genesis.Timing.Slot, time, StepAsync)
            with { Alarm = NodeAlarms.L1DutiesFailed },
    ];

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        // A replica that is behind L1 would show a balance that is withdrawn already.
        if (!isDuty() || l1.View is not { } view || governance.State?.Treasury is not { } treasury
            || replica.View.Checkpoints < view.State.Pending.Number)
        {
            return;
        }

        IReadOnlyList<(VaultStep, SenderOutcome)> tried;
        try
        {
            tried = await keeper.TickAsync(view, treasury, cancellationToken);
        }
        catch (L1Exception exception)
        {
            LogUnread(exception.Message);
            return;
        }

        foreach ((VaultStep step, SenderOutcome outcome) in tried)
        {
            string what = step.Describe();
            if (outcome is SenderOutcome.Mined)
            {
                LogMined(what);
            }
            else
            {
                LogFailed(what, outcome);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Mined on L1: {Step}")]
    private partial void LogMined(string step);

    [LoggerMessage(2, LogLevel.Warning, "Not mined on L1: {Step}: {Outcome}")]
    private partial void LogFailed(string step, SenderOutcome outcome);

    // L1 has alarms of its own.
    [LoggerMessage(3, LogLevel.Debug, "The vault's withdrawals cannot be read: {Reason}")]
    private partial void LogUnread(string reason);
}
