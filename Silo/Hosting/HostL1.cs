using Cloud.Deployment.Folders;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Upgrades;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Rollups;

namespace Cloud.Silo.Hosting;

/// <summary>A host's L1: it starts the process's own or reaches the named one, checks it, and deploys on it.</summary>
/// <param name="options">How the process is set up.</param>
/// <param name="peerClock">The time of a peer's local L1; null for none.</param>
internal sealed class HostL1(RollupHostOptions options, TimeProvider? peerClock) : IAsyncDisposable
{
    /// <summary>How often an L1 that is down is tried: the chain waits for it, so its return is seen at once.</summary>
    private static readonly TimeSpan OutagePoll = TimeSpan.FromMilliseconds(500);

    private readonly SteadyClock _machine = new(TimeProvider.System);
    private FailoverJsonRpc? _rpc;
    private L1Check _check = null!;

    /// <summary>L1 as this process sees it, once it is open.</summary>
    public IL1Client Client { get; private set; } = null!;

    /// <summary>Whether L1 did not answer, so that the node begins with what it has stored of it.</summary>
    public bool IsDown { get; private set; }

    /// <summary>Where L1 listens, whatever lies between.</summary>
    public Uri Address => options.OwnL1?.Address ?? options.L1[0];

    /// <summary>The clock by which slots are counted.</summary>
    public TimeProvider Clock => options.OwnL1?.Clock ?? options.L1Clock ?? peerClock ?? _machine;

    /// <summary>The loop that looks after <see cref="Clock"/>; none if that is the clock of a local L1.</summary>
    public DutyLoop[] WatchClock(AlarmRegistry alarms) =>
        Clock == _machine ? [_machine.Watch(_check.FindHeadTimeAsync, alarms)] : [];

    /// <summary>Connects to L1's endpoints, best first.</summary>
    public static FailoverJsonRpc Connect(IEnumerable<Uri> endpoints) => FailoverJsonRpc.Connect(
        endpoints,
        TimeProvider.System,
        new L1Options { RequestTimeout = TimeSpan.FromSeconds(30), Attempts = 5, LongestWait = OutagePoll });

    /// <summary>Reaches L1, or starts the process's own, and checks that the rollup can be on it.</summary>
    public async Task OpenAsync(
        RollupDeployment? deployment, SiloOptions silo, bool hasSnapshots, CancellationToken cancellationToken)
    {
        if (options.OwnL1 is { } own)
        {
            await own.OpenAsync(options.DataFolder, deployment is null, cancellationToken).ConfigureAwait(false);
        }

        Uri[] fallbacks = [.. options.L1.Skip(1)];
        if (options.SharedL1 is { } shared)
        {
            Client = shared;
        }
        else
        {
            Uri address = options.L1Route is { } route
                ? await route(Address, cancellationToken).ConfigureAwait(false)
                : Address;
            _rpc = Connect([address, .. fallbacks]);
            Client = new L1Client(_rpc);
        }

        L1Check check = _check = new(Client) { HasSnapshots = hasSnapshots };
        if (await check.FindBearableOutageAsync(deployment, options.DataFolder, cancellationToken)
            .ConfigureAwait(false) is { } outage)
        {
            options.Progress?.Invoke($"starting without L1, from what the data folder has of it: {outage}");
            IsDown = true;
            return;
        }

        await check.AgreesWithAsync(fallbacks, cancellationToken).ConfigureAwait(false);
        if (deployment is not null)
        {
            await check.HasAsync(deployment, options.DataFolder, Address, cancellationToken).ConfigureAwait(false);
        }

        if (options.OwnL1 is null)
        {
            await check.KeepsTimeAsync(Clock, cancellationToken).ConfigureAwait(false);
            BeaconOptions beacon = new()
            {
                Endpoint = options.L1Beacon ?? Address,
                Fallbacks = options.FurtherBeacons,
                RequestTimeout = TimeSpan.FromSeconds(5),
            };
            if (await check.FindFaultAsync(beacon, cancellationToken).ConfigureAwait(false) is { } fault)
            {
                options.Progress?.Invoke(fault);
            }
        }
    }

    /// <summary>Refuses a changed genesis file: provers that have L1's would veto this node's blocks.</summary>
    /// <remarks>An L1 that does not answer is no reason to stay down. The next start asks again.</remarks>
    public async Task CheckGenesisAsync(RollupDeployment found, CancellationToken cancellationToken)
    {
        Address rollup = found.Genesis.Rollup;
        if (!IsDown && await GenesisRecord.ReadAsync(Client, rollup, found.Contract, cancellationToken)
                .OrDefaultAsync().ConfigureAwait(false) is { } record
            && record.Contradicts(found.Genesis))
        {
            throw new RollupStartException(
                $"The genesis.json in {options.DataFolder} is not the one that the rollup {rollup} has on L1.",
                "Put the original file back. cloud fetch writes it into another folder.");
        }
    }

    /// <summary>The folder's rollup, with an upgrade that has settled while the node was stopped.</summary>
    /// <remarks>If L1 does not tell now, or the upgrade settles later, the running node finds that out.</remarks>
    public async Task<RollupDeployment> TakeUpAsync(RollupDeployment found, CancellationToken cancellationToken)
    {
        if (IsDown || !found.Contract.IsGoverned
            || await UpgradeUptake.FindAsync(Client, found, Clock, cancellationToken).OrDefaultAsync()
                .ConfigureAwait(false) is not { } upgraded)
        {
            return found;
        }

        string news = UpgradeUptake.Keep(upgraded, options.DataFolder);
        options.Progress?.Invoke(news);
        return upgraded;
    }

    /// <summary>L1's chain id, if a node may deploy there. An empty folder may be mistyped, or a lost volume.</summary>
    /// <exception cref="RollupStartException">L1 is public.</exception>
    public async Task<ulong> RequireDevelopmentChainAsync(CancellationToken cancellationToken)
    {
        ulong chainId = await _check.ChainIdAsync(cancellationToken).ConfigureAwait(false);
        return RollupPlan.IsDevelopmentChain(chainId) ? chainId : throw new RollupStartException(
            $"The data folder {options.DataFolder} holds no rollup, and a node deploys none on a public L1.",
            "Correct --data, or create the folder with cloud deploy, cloud restore or cloud join.");
    }

    /// <summary>Deploys the rollup of the plan, with a prover that the settings name, if they do.</summary>
    public async Task<RollupDeployment> DeployAsync(
        RollupKeys keys, IL1Signer? prover, TimeSpan rest, CancellationToken cancellationToken)
    {
        ulong chainId = await _check.ChainIdAsync(cancellationToken).ConfigureAwait(false);
        IOwnL1? own = options.OwnL1;
        TimeSpan poll = TimeSpan.FromMilliseconds(own is null ? 250 : 5);
        RollupProvisioner provisioner = new(Client, chainId, options.Payer, poll, TimeProvider.System);
        RollupPlan plan = prover is not null && options.Plan.Safeguards is { Provers.IsEmpty: true } guards
            ? options.Plan with { Safeguards = guards with { Provers = [prover.Address] } }
            : options.Plan;
        plan = rest > TimeSpan.Zero ? plan with { LongestRest = plan.LongestRest ?? rest } : plan;
        ProvisioningOutcome outcome;
        if (own is null)
        {
            outcome = await provisioner.DeployIntoAsync(
                options.DataFolder, plan, keys, options.Progress, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            // Nothing is resumed on the process's own L1: its ether is free, and a kill can lose its newest blocks.
            DateTimeOffset head = await _check.HeadTimeAsync(cancellationToken).ConfigureAwait(false);
            options.Progress?.Invoke("deploying the rollup's contracts");
            outcome = await provisioner.DeployAsync(
                plan, keys, head + own.DeploymentTime, own.ReachAsync, ForwardWarning, cancellationToken)
                .ConfigureAwait(false);
            (outcome as ProvisioningOutcome.Deployed)?.Deployment.Save(options.DataFolder);
        }

        return outcome is ProvisioningOutcome.Failed failed
            ? throw new RollupStartException(failed.What, failed.Remedy)
            : ((ProvisioningOutcome.Deployed)outcome).Deployment;
    }

    /// <summary>On the process's own L1 a deployment takes seconds, so its steps are not worth a line each.</summary>
    private void ForwardWarning(string line)
    {
        if (line.StartsWith("warning:", StringComparison.Ordinal))
        {
            options.Progress?.Invoke(line);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            _rpc?.Dispose();
        }
        finally
        {
            if (options.OwnL1 is { } own)
            {
                await own.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
