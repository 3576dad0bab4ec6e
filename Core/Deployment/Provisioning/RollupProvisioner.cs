using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>Puts a new rollup on L1: contracts, stakes of the validators, and money for the keys that will pay.</summary>
public sealed class RollupProvisioner
{
    private static readonly TimeSpan MineLimit = TimeSpan.FromMinutes(2);

    private readonly IL1Client _client;
    private readonly IL1Signer _payer;
    private readonly ulong _l1ChainId;
    private readonly TimeSpan _poll;
    private readonly TimeProvider _time;

    /// <summary>Makes a provisioner.</summary>
    /// <param name="client">L1.</param>
    /// <param name="l1ChainId">L1's chain id.</param>
    /// <param name="payer">Who pays: for the contracts, the stakes and the keys' money.</param>
    /// <param name="poll">How often L1 is asked for a receipt.</param>
    /// <param name="time">The clock.</param>
    public RollupProvisioner(IL1Client client, ulong l1ChainId, IL1Signer payer, TimeSpan poll, TimeProvider time)
    {
        _client = client;
        _l1ChainId = l1ChainId;
        _poll = poll;
        _time = time;
        _payer = payer;
    }

    /// <summary>Most that a unit of gas may cost, in wei; null for the ceiling of <see cref="L1Sender"/>.</summary>
    public UInt256? FeeCap { get; init; }

    /// <summary>Shared with the payer's other senders in this process, for <see cref="DeployIntoAsync"/>.</summary>
    public SendTurn? Turn { get; init; }

    /// <summary>Told by <see cref="DeployIntoAsync"/> each step's number, from 1, and the number of steps.</summary>
    public Action<int, int>? Stepped { get; init; }

    /// <summary>Finds what would make a plan's genesis file unusable, before anything is paid for it.</summary>
    /// <param name="plan">A plan that passed <see cref="RollupPlan.Check"/>.</param>
    /// <returns>One sentence for each broken rule.</returns>
    public static IReadOnlyList<string> CheckGenesis(RollupPlan plan)
    {
        ArgumentNullException.ThrowIfNull(plan);
        if (plan.CheckPredeploys().Error is { } error)
        {
            return [error];
        }

        GenesisConfig genesis = GenesisOf(plan, default, default, DateTimeOffset.UnixEpoch.AddDays(365));

        // The file has bounds of its own, and cannot hold every fault: it lists an account once.
        return GenesisFile.Parse(GenesisFile.Write(genesis)) is GenesisReading.Refused refused
            ? refused.Faults
            : genesis.Validate();
    }

    /// <summary>Deploys, and keeps no record: a call after a failure begins anew.</summary>
    /// <param name="plan">A plan that passed <see cref="RollupPlan.Check"/>.</param>
    /// <param name="keys">The rollup's keys; as many validators as the plan's committee has members.</param>
    /// <param name="genesis">Start of slot 0: late enough that the deployment is done by then. Validators that are registered later are drawn an epoch later.</param>
    /// <param name="reach">Waits until L1 has a block of that time, or brings it about; null to wait.</param>
    /// <param name="progress">Told of each step; null for nobody.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What became of it.</returns>
    public async Task<ProvisioningOutcome> DeployAsync(
        RollupPlan plan,
        RollupKeys keys,
        DateTimeOffset genesis,
        Func<DateTimeOffset, CancellationToken, Task>? reach = null,
        Action<string>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(keys);
        plan = plan.For(_l1ChainId) with { OwnProver = keys.Prover.Address };
        if ((RefusalOf(plan, progress) ?? CheckParties(plan, keys)) is { } refusal)
        {
            return refusal;
        }

        DeploymentRecord record =
            new(_l1ChainId, _payer.Address) { Version = plan.Version, Genesis = genesis.ToUnixTimeSeconds() };
        SendJournal journal = new();
        DeploymentRun run = new(_client, Sender(_payer, journal), Sender(keys.Keeper, journal), plan, keys, record)
        {
            Reach = reach ?? ReachAsync,
            Progress = progress,
        };
        return await run.RunAsync(cancellationToken).ConfigureAwait(false)
            ?? (ProvisioningOutcome)Describe(run, plan, keys);
    }

    /// <summary>Deploys, or resumes the deployment that a data folder has begun, and saves the rollup there.</summary>
    /// <remarks>Each transaction is recorded in the folder before it is sent, so that none is paid for twice.</remarks>
    /// <param name="dataFolder">A folder that exists, holds no rollup yet, and is locked by the caller.</param>
    /// <param name="plan">A plan that passed <see cref="RollupPlan.Check"/>.</param>
    /// <param name="keys">The rollup's keys; as many validators as the plan's committee has members.</param>
    /// <param name="progress">Told of each step; null for nobody.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What became of it.</returns>
    /// <exception cref="Storage.StorageException">A file cannot be read or written.</exception>
    public async Task<ProvisioningOutcome> DeployIntoAsync(
        string dataFolder,
        RollupPlan plan,
        RollupKeys keys,
        Action<string>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(keys);
        plan = plan.For(_l1ChainId).Resuming(dataFolder) with { OwnProver = keys.Prover.Address };
        if ((RefusalOf(plan, progress) ?? CheckParties(plan, keys)) is { } refusal)
        {
            return refusal;
        }

        if (DeploymentRecord.Load(dataFolder) is { } record)
        {
            ResumeCheck check = new(_client, dataFolder, record);
            if ((check.Compare(_l1ChainId, _payer.Address, plan, keys)
                ?? await check.AskL1Async(plan, cancellationToken).ConfigureAwait(false)) is { } obstacle)
            {
                return obstacle;
            }

            progress?.Invoke($"resuming the deployment after step {record.MinedSteps}");
        }
        else
        {
            // A journal without a record is of a deployment that was given up.
            DeploymentRecord.Delete(dataFolder);
            record = new DeploymentRecord(_l1ChainId, _payer.Address) { Version = plan.Version };
        }

        record = record with { ChainId = plan.ChainId, KeyFunds = (plan.KeyFunds, plan.ProverFunds) };
        record.Save(dataFolder);
        SendJournal journal = SendJournal.Open(Path.Combine(dataFolder, DeploymentRecord.JournalFileName), Turn);
        DeploymentRun run = new(_client, Sender(_payer, journal), Sender(keys.Keeper, journal), plan, keys, record)
        {
            Store = next => next.Save(dataFolder),
            Reach = ReachAsync,
            Stepped = Stepped,
            Progress = progress,
        };
        ProvisioningOutcome outcome = await run.RunAsync(cancellationToken).ConfigureAwait(false)
            ?? (ProvisioningOutcome)Describe(run, plan, keys);
        (outcome as ProvisioningOutcome.Deployed)?.Deployment.Save(dataFolder);

        // Where nothing was sent, the next attempt is free to take another payer or another L1.
        if (outcome is ProvisioningOutcome.Deployed || !run.HasSent)
        {
            DeploymentRecord.Delete(dataFolder);
        }

        return outcome;
    }

    /// <summary>
    /// Gives up a folder's deployment. A step that is pending would block the payer's later transactions, so an empty
    /// transfer takes its nonce.
    /// </summary>
    /// <param name="dataFolder">The folder, in which no deployment runs.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of the transfer; null where no step was pending.</returns>
    /// <exception cref="Storage.StorageException">The journal cannot be read.</exception>
    public Task<SenderOutcome?> AbandonAsync(string dataFolder, CancellationToken cancellationToken = default) =>
        AbandonJournalAsync(Path.Combine(dataFolder, DeploymentRecord.JournalFileName), cancellationToken);

    /// <summary>The same for any journal of this payer.</summary>
    internal Task<SenderOutcome?> AbandonJournalAsync(string file, CancellationToken cancellationToken)
    {
        SendJournal steps = SendJournal.Open(file, Turn);
        L1Sender sender = new(_client, _payer, _l1ChainId, MineLimit, _poll, _time)
        {
            Journal = new SendJournal { Turn = steps.Turn },
            OwnsKey = true,
        };
        return sender.ReplaceAsync(steps, cancellationToken);
    }

    /// <summary>The genesis without what depends on the validators' keys.</summary>
    internal static GenesisConfig GenesisOf(
        RollupPlan plan, Address rollup, Address treasury, DateTimeOffset start, DeploymentRecord? record = null)
    {
        ImmutableArray<GenesisAccount> accounts =
        [
            .. plan.Accounts,
            new GenesisAccount(Withdrawal.MessagePasser, UInt256.Zero, 1, ContractArtifact.MessagePasser.Code),
            VaultContract.InGenesis(treasury),
            .. (plan.WithPredeploys ? Predeploys.Create(plan.ChainId) : [])
                .Where(one => record?.HasAccount7702 != false || one.Address != Address.Parse(Predeploys.Account7702))
                .ExceptBy(plan.Accounts.Select(account => account.Address), account => account.Address),
        ];
        return plan.Capacity.ApplyTo(new GenesisConfig
        {
            Chain = new ChainConfig { ChainId = plan.ChainId, PragueTime = 0, OsakaTime = 0 },
            Rollup = rollup,
            Timing = plan.TimingFrom(start),
            Committee = plan.Committee,
            Fees = FeeRules.ForNewRollup(record?.InitialBaseFee ?? FeeTerms.Default.MinFloor),
            Backlog = plan.Backlog.Rules,
            LongestRest = plan.LongestRest,
            WeighsProverGas = plan.WeighsProverGas,
            Accounts = record is { FillsReserved: false } ? accounts : Predeploys.FillReserved(accounts),
        });
    }

    /// <summary>A plan that fits a development chain may not fit the longer default periods of this L1.</summary>
    private static ProvisioningOutcome.Failed? RefusalOf(RollupPlan plan, Action<string>? progress)
    {
        if (plan.Check() is { IsEmpty: false } faults)
        {
            return new(string.Join(' ', faults), "Correct the plan of the rollup; nothing was paid.");
        }

        (string? warning, string? error) = plan.CheckPredeploys();
        if (warning is not null)
        {
            progress?.Invoke($"warning: {warning}");
        }

        return error is null ? null : new(error, "Install the program again; nothing was paid.");
    }

    /// <summary>The plan alone knows neither the default owner nor the default prover.</summary>
    private ProvisioningOutcome.Failed? CheckParties(RollupPlan plan, RollupKeys keys) =>
        plan.Safeguards.PartiesWith(plan.Owner ?? _payer.Address, keys.Prover.Address).Faults().FirstOrDefault()
        is { } fault
            ? new(fault, "Correct the plan of the rollup; nothing was paid.")
            : null;

    private L1Sender Sender(IL1Signer key, SendJournal journal) =>
        new(_client, key, _l1ChainId, MineLimit, _poll, _time) { Journal = journal, FeeCap = FeeCap };

    /// <summary>What a node has to know of a rollup whose steps are all mined.</summary>
    private ProvisioningOutcome.Deployed Describe(DeploymentRun run, RollupPlan plan, RollupKeys keys)
    {
        (L1Receipt created, GenesisConfig config) = (run.Creation!, run.Genesis!);
        return new ProvisioningOutcome.Deployed(new RollupDeployment(
            _l1ChainId, created.BlockNumber, created.BlockHash, run.Verifier, keys.Prover.Address, plan.ProofWindow,
            GenesisWorld.RootOf(config), config)
        {
            Version = run.Contracts.Version,
            Portal = run.Contracts.Addresses[RollupPart.Portal],
            Governor = run.Contracts.Addresses[RollupPart.Governor],
            Owner = plan.Owner,
            FeeRecipient = plan.FeeRecipient,
            OtherValidators = keys.Signers.Count(static key => key is NamedValidator),
        });
    }

    private async Task ReachAsync(DateTimeOffset genesis, CancellationToken cancellationToken)
    {
        (ulong newest, long seenAt) = (0, _time.GetTimestamp());
        while (true)
        {
            (L1Block? head, L1Failure? failure) = (null, null);
            try
            {
                head = await _client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                failure = exception.Failure;
            }

            if (head?.Timestamp >= (ulong)genesis.ToUnixTimeSeconds())
            {
                return;
            }

            if (head?.Timestamp > newest)
            {
                (newest, seenAt) = (head.Timestamp, _time.GetTimestamp());
            }
            else if (_time.GetElapsedTime(seenAt) > MineLimit)
            {
                throw new TimeoutException(
                    $"L1 has shown no new block for {MineLimit.TotalSeconds:0} s. {failure?.Message}".TrimEnd());
            }

            await Task.Delay(_poll, _time, cancellationToken).ConfigureAwait(false);
        }
    }
}
