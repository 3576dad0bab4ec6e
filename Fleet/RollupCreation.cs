using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Silo;
using Cloud.Silo.Archiving;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>Deploys one new rollup of a fleet, and retries until that is done or it is disposed.</summary>
/// <param name="folder">The future data folder, with the keys and the record.</param>
/// <param name="record">What was asked for.</param>
/// <param name="options">The fleet's options.</param>
/// <param name="l1">L1.</param>
internal sealed class RollupCreation(string folder, CreationRecord record, FleetOptions options, IL1Client l1)
    : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stopped = new();
    private readonly CancellationTokenSource _cancelled = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Retries _retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1), TimeProvider.System);
    private volatile CreationProgress _progress = new(0, 0, "accepted");
    private volatile string? _failure;

    internal string Name { get; } = Path.GetFileName(folder);

    internal string Folder => folder;

    internal CreationRecord Record => record;

    internal CreationProgress Progress => _progress;

    /// <summary>Why the last attempt failed; null before that, and once a later step is sent.</summary>
    internal string? Failure => _failure;

    private RollupPlan Defaults => record.L1ChainId is { } id ? options.Rollup.Plan.For(id) : options.Rollup.Plan;

    /// <summary>All open points of a plan; null for none. It runs for the request, and before each attempt.</summary>
    /// <remarks>The host makes the node's keys after the request, so no plan can name them.</remarks>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static async Task<string?> CheckGateAsync(
        RollupPlan plan, FleetOptions fleet, IL1Client client, ulong l1ChainId, CancellationToken token)
    {
        RollupHostOptions host = fleet.Rollup;
        Deployer deployer = new(
            l1ChainId,
            PasswordSeal.IsLong(host.KeyPassword),
            host.Blobs,
            new OwnKeys(default, [host.Payer.Address]),
            await GuardingParties.IsKeyAsync(client, l1ChainId, plan.Safeguards.Council, token).ConfigureAwait(false),
            await RehearsalLeftovers.IsRealAsync(client, token).ConfigureAwait(false));
        OpenPoint? unfit =
            await ArchiveCheck.FindFaultAsync(host.Blobs, fleet.Folder, l1ChainId, token).ConfigureAwait(false);
        OpenPoint[] open = [.. PublicGate.Check(plan, deployer).Append(unfit).OfType<OpenPoint>()];
        return open.Length == 0 ? null : string.Join('\n', open.AsEnumerable());
    }

    /// <summary>The rollup, with the funds of its keys.</summary>
    /// <exception cref="RollupStartException">The host's own plan has changed, and no longer fits.</exception>
    internal RollupPlan ReadPlan() =>
        record.Request.TryPlan(Defaults, out RollupPlan? plan, out FleetChange.Invalid? fault)
            ? plan with { KeyFunds = UInt256.Parse(record.KeyFundsWei) }
            : throw new RollupStartException(fault.Why, "Start the host with its former timing options.");

    /// <summary>The wei that it still needs once the payer's transactions below a nonce are mined.</summary>
    /// <exception cref="IOException">L1 does not answer, or the folder cannot be read.</exception>
    internal async Task<UInt256> ReadOwedAsync(ulong nonce, CancellationToken token)
    {
        // The journal is read first, because it is deleted once the deployment is saved.
        int paid = SendJournal.CountBelow(
            Path.Combine(folder, DeploymentRecord.JournalFileName), options.Rollup.Payer.Address, nonce);
        if (RollupDeployment.Load(folder) is not null)
        {
            return default;
        }

        DeploymentQuote rest =
            await DeploymentQuote.ReadAsync(l1, ReadPlan(), folder, paid, token).ConfigureAwait(false);
        return rest.Value + rest.Fees;
    }

    /// <summary>Starts it in the background.</summary>
    /// <param name="earlier">The creations before it. It sends nothing until they have ended.</param>
    /// <param name="adopt">Makes the deployed folder a rollup of the fleet.</param>
    internal void Start(IReadOnlyList<RollupCreation> earlier, Func<RollupCreation, CancellationToken, Task> adopt) =>
        _ = Task.Run(() => LiveAsync(earlier, adopt), CancellationToken.None);

    /// <summary>Abandons it. It is not adopted after this call.</summary>
    /// <returns>Completes when its pending transaction, if any, is replaced or has failed to be.</returns>
    internal Task CancelAsync() => Task.WhenAll(_cancelled.CancelAsync(), _ended.Task);

    /// <summary>Stops it. Its folder stays, and a transaction that was sent may still be mined.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await _ended.Task.ConfigureAwait(false);
        _stopped.Dispose();
        _cancelled.Dispose();
    }

    private async Task LiveAsync(
        IReadOnlyList<RollupCreation> earlier, Func<RollupCreation, CancellationToken, Task> adopt)
    {
        using CancellationTokenSource either =
            CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token, _cancelled.Token);
        CancellationToken stopped = either.Token;
        try
        {
            // Some steps of two deployments are equal. After a crash, one could take the other's contract for its own.
            foreach (RollupCreation other in earlier)
            {
                Report($"waiting for the creation of {other.Name}");
                await other._ended.Task.WaitAsync(stopped).ConfigureAwait(false);
            }

            TimeSpan pause = default;
            if (!await LoneRunner.Of(TimeProvider.System, (line, _) => options.Progress?.Invoke($"{Name}: {line}"))
                .RepeatUntilAsync(
                    "create-rollup", StepAsync, token => Task.Delay(pause, TimeProvider.System, token), stopped)
                .ConfigureAwait(false))
            {
                stopped.ThrowIfCancellationRequested();
            }

            async Task<bool> StepAsync(CancellationToken token)
            {
                if (await AttemptAsync(adopt, token).ConfigureAwait(false) is not { } failed)
                {
                    return true;
                }

                pause = failed.IsCostlyToRepeat ? Timeout.InfiniteTimeSpan : _retries.Failed();
                string next = failed.IsCostlyToRepeat
                    ? "Another attempt may cost ETH, so check L1 and restart the host to retry"
                    : "It is retried";
                _failure = $"{failed.What} {next}; cloud rollup cancel {Name} abandons it.";
                options.Progress?.Invoke($"{Name}: {_failure}");
                return false;
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            options.Progress?.Invoke($"{Name}: the creation has stopped at: {_progress.Text}");
            if (_cancelled.IsCancellationRequested)
            {
                await AbandonAsync(_stopped.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            _ended.SetResult();
        }
    }

    private async Task AbandonAsync(CancellationToken stopped)
    {
        Report("cancelling");
        try
        {
            RollupProvisioner provisioner = await ConnectAsync(stopped).ConfigureAwait(false);
            if (await provisioner.AbandonAsync(folder, stopped).ConfigureAwait(false)
                is { } outcome and not SenderOutcome.Mined)
            {
                Report($"its pending transaction was not replaced: {outcome}");
            }
        }
        catch (Exception exception)
        {
            // It is cancelled all the same.
            Report($"its pending transaction was not replaced: {exception.Message}");
        }
    }

    private async Task<RollupProvisioner> ConnectAsync(CancellationToken stopped)
    {
        ulong l1ChainId = await new L1Check(l1).ChainIdAsync(stopped).ConfigureAwait(false);
        if (!options.Rollup.HasPayerOn(l1ChainId))
        {
            throw new IOException(RollupHostOptions.NoPayer);
        }

        return new RollupProvisioner(l1, l1ChainId, options.Rollup.Payer, Poll, TimeProvider.System)
        {
            FeeCap = UInt256.Parse(record.FeeCapWei),
            Turn = options.Rollup.PayerTurn,
            Stepped = OnStep,
        };
    }

    /// <summary>Null where the rollup is deployed and adopted.</summary>
    private async Task<ProvisioningOutcome.Failed?> AttemptAsync(
        Func<RollupCreation, CancellationToken, Task> adopt, CancellationToken stopped)
    {
        try
        {
            if (RollupDeployment.Load(folder) is null
                && await DeployAsync(stopped).ConfigureAwait(false) is ProvisioningOutcome.Failed failed)
            {
                stopped.ThrowIfCancellationRequested();
                return failed;
            }

            await adopt(this, stopped).ConfigureAwait(false);
            return null;
        }
        catch (Exception exception) when (exception is not OperationCanceledException
            || !stopped.IsCancellationRequested)
        {
            // Whatever is wrong with one creation must not end the process of all rollups.
            return new ProvisioningOutcome.Failed(exception.Message, "");
        }
    }

    private async Task<ProvisioningOutcome> DeployAsync(CancellationToken stopped)
    {
        RollupHostOptions host = options.Rollup;
        RollupPlan plan = ReadPlan();
        string keysFile = Path.Combine(folder, RollupKeys.FileName);
        if (!File.Exists(keysFile))
        {
            // New keys would not be those that were funded.
            throw new StorageException(StorageFault.CorruptFile, keysFile, "The file is missing.", "Put it back.");
        }

        // The host may have restarted without its password or its archive since it accepted the request.
        ulong l1ChainId = await new L1Check(l1).ChainIdAsync(stopped).ConfigureAwait(false);
        if (await CheckGateAsync(plan, options, l1, l1ChainId, stopped).ConfigureAwait(false) is { } open)
        {
            return new ProvisioningOutcome.Failed(open, "");
        }

        RollupKeys keys = RollupKeys.LoadOrCreate(keysFile, plan.CommitteeSize, host.KeyPassword);
        RollupProvisioner provisioner = await ConnectAsync(stopped).ConfigureAwait(false);
        return await provisioner.DeployIntoAsync(folder, plan, keys, Report, stopped).ConfigureAwait(false);
    }

    private void OnStep(int step, int steps)
    {
        if (step > _progress.Step)
        {
            _failure = null;
            _retries.Succeeded();
        }

        _progress = _progress with { Step = step, Steps = steps };
    }

    private void Report(string text)
    {
        _progress = _progress with { Text = text };
        options.Progress?.Invoke($"{Name}: {text}");
    }
}
