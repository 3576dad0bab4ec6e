using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Upgrades;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Node;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Governance;

/// <summary>Stops the node for a new start when an upgrade is settled, and says whether one is to be had.</summary>
/// <remarks>Many parts take version and proof window when they are made, so a change needs a new start.</remarks>
internal sealed partial class UpgradeService(
    RollupDeployment deployment,
    string dataFolder,
    GovernanceWatch watch,
    IL1Client client,
    ReplicaNode replica,
    TimeProvider time,
    ILogger<UpgradeService> logger) : IDutyService, IHealthCheck
{
    /// <summary>The name of its health check.</summary>
    internal const string Name = "contracts";

    private bool _isOver;

    private IRollupContract Contract => watch.State?.Contract ?? deployment.Contract;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        if (!Contract.JudgesVetoes)
        {
            LogOutdated(Describe());
        }

        return [DutyLoop.Every("take-up-upgrade", deployment.Genesis.Timing.L1Slot, time, StepAsync)];
    }

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            UpgradeUptake.FindFault(deployment, Contract, watch.State?.ProofWindow ?? deployment.ProofWindow)
                is { } fault
                ? HealthCheckResult.Degraded(fault)
                : HealthCheckResult.Healthy(Describe()));

    private string Describe() => Contract.JudgesVetoes
        ? $"version {Contract.Version}"
        : $"version {Contract.Version}, which one key can stop; the owner should run cloud govern upgrade for version "
            + $"{RollupCalls.Version}";

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        if (_isOver || watch.State is not { } state
            || UpgradeUptake.FindFault(deployment, state.Contract, state.ProofWindow) is not null
            || (state.Contract.Version, state.ProofWindow) == (deployment.Version, deployment.ProofWindow))
        {
            return;
        }

        RollupDeployment? upgraded;
        try
        {
            upgraded = await UpgradeUptake.FindAsync(client, deployment, time, cancellationToken);
        }
        catch (L1Exception exception)
        {
            // The runner tries again, and raises its alarm if the step keeps failing.
            throw new IOException($"The rollup has new code, and L1 does not confirm it: {exception.Message}");
        }

        if (upgraded is not null)
        {
            _isOver = true;
            replica.Fail(new RollupUpgradedException(UpgradeUptake.Keep(upgraded, dataFolder)));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The rollup's contracts are of {Version}")]
    private partial void LogOutdated(string version);
}
