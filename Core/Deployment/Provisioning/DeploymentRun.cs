using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>Sends the steps of one deployment.</summary>
/// <remarks>
/// A run that resumes another reads the receipts of the steps that the record calls mined, and never sends these.
/// Each step is a named request, so the sender takes over the one that was pending.
/// </remarks>
/// <param name="client">L1.</param>
/// <param name="payer">Sends all steps but the deposits.</param>
/// <param name="keeper">Sends the deposits.</param>
/// <param name="plan">The plan.</param>
/// <param name="keys">The rollup's keys.</param>
/// <param name="record">What earlier runs have decided.</param>
internal sealed class DeploymentRun(
    IL1Client client, L1Sender payer, L1Sender keeper, RollupPlan plan, RollupKeys keys, DeploymentRecord record)
{
    private const string Resume = "then repeat the command; what is mined is not paid for again.";

    private readonly OrderedDictionary<Hash256, DeploymentStep> _mined = [];
    private L1Receipt? _lastRegistration;
    private Hash256? _genesisHash;
    private Address _standby;

    /// <summary>Stores the record durably; null to keep it in memory.</summary>
    internal Action<DeploymentRecord>? Store { get; init; }

    /// <summary>Waits until L1 has a block of a time. Throws <see cref="TimeoutException"/> if L1 stalls.</summary>
    internal required Func<DateTimeOffset, CancellationToken, Task> Reach { get; init; }

    internal Action<string>? Progress { get; init; }

    /// <summary>Told the number of each step that is sent, from 1, and the number of all.</summary>
    internal Action<int, int>? Stepped { get; init; }

    internal DeploymentRecord Record { get; private set; } = record;

    internal RollupContracts Contracts { get; private set; } = new(record.L1ChainId) { Version = record.Version };

    internal Address Verifier { get; private set; }

    /// <summary>The receipt of the rollup's creation.</summary>
    internal L1Receipt? Creation { get; private set; }

    /// <summary>The whole genesis, known before the last steps.</summary>
    internal GenesisConfig? Genesis { get; private set; }

    /// <summary>Whether a transaction of this deployment is or may be mined.</summary>
    internal bool HasSent { get; private set; } = record.MinedSteps > 0;

    private Address Withdrawer => plan.Owner ?? payer.Address;

    /// <summary>Before genesis is fixed, the parts read only parameters that do not depend on it.</summary>
    private RollupParameters Parameters =>
        plan.ParametersFrom(DateTimeOffset.FromUnixTimeSeconds(Record.Genesis ?? int.MaxValue), Verifier) with
        {
            Standby = _standby,
            Registrar = payer.Address,
            Owner = plan.Safeguards.IsRenounced ? default : plan.Owner ?? payer.Address,
        };

    /// <summary>What must stay the same once a contract has the parameters.</summary>
    internal static Hash256 HashOf(RollupPlan plan, RollupKeys keys, long genesis)
    {
        AbiTuple values =
            plan.Contract.Encode(plan.ParametersFrom(DateTimeOffset.FromUnixTimeSeconds(genesis), default));
        foreach (IL1Signer key in (IL1Signer[])[keys.Publisher, keys.Keeper, keys.Prover, .. keys.Signers])
        {
            values.Add(key.Address);
        }

        foreach ((Address to, UInt256 value) in plan.Deposits)
        {
            values.Add(to).Add(value);
        }

        foreach (Address prover in plan.Safeguards.Provers)
        {
            values.Add(prover);
        }

        foreach (Address prover in plan.Safeguards.StandbyProvers)
        {
            values.Add(prover).Add((ulong)plan.Safeguards.NeededStandby);
        }

        foreach (ProverSet set in (ProverSet[])[plan.Safeguards.ProversWith(default), plan.Safeguards.Standby])
        {
            values = set.SecondCount == 0 ? values : values.Add(set.Verifier);
        }

        values = plan.NamedProverFunds.IsZero ? values : values.Add(plan.NamedProverFunds);
        values = plan.LongestRest is { } rest ? values.Add((ulong)rest.TotalSeconds) : values;
        values.Add((ulong)plan.Safeguards.NeededProvers).Add(plan.Owner ?? default);
        return Keccak256.Hash(values.Add(plan.Safeguards.IsRenounced ? 1UL : 0UL).Encode());
    }

    /// <summary>Sends what is not mined yet.</summary>
    /// <returns>Null where all steps are mined.</returns>
    internal async Task<ProvisioningOutcome.Failed?> RunAsync(CancellationToken cancellationToken)
    {
        ImmutableArray<DeploymentStep> steps = DeploymentStep.Of(plan);
        for (int i = 0; i < steps.Length; i++)
        {
            DeploymentStep step = steps[i];
            if (step is DeploymentStep.Publish or DeploymentStep.Draw && Genesis is null
                && await CompleteGenesisAsync(cancellationToken).ConfigureAwait(false) is { } incomplete)
            {
                return incomplete;
            }

            if (i < Record.MinedSteps)
            {
                if (await RecallAsync(step, cancellationToken).ConfigureAwait(false) is { } lost)
                {
                    return lost;
                }

                continue;
            }

            if (step is DeploymentStep.Create { Part: RollupPart.ValidatorModule } && FindMissingConsent() is { } wait)
            {
                return wait;
            }

            // A reorganisation may have removed a step, and no later one notices a missing treasury.
            if (step is DeploymentStep.Register { Index: 0 } or DeploymentStep.Draw
                && await ConfirmAsync(cancellationToken).ConfigureAwait(false) is { } removed)
            {
                return removed;
            }

            Stepped?.Invoke(i + 1, steps.Length);
            Progress?.Invoke($"{step.Name} (step {i + 1} of {steps.Length})");
            SenderOutcome outcome = await SendAsync(step, cancellationToken).ConfigureAwait(false);
            HasSent |= outcome is not SenderOutcome.NotSent;
            if (outcome is not SenderOutcome.Mined { Receipt: var receipt })
            {
                // Anybody may draw, and the contract refuses a second drawing in one epoch.
                bool isDone =
                    step is DeploymentStep.Draw && await IsDrawnAsync(cancellationToken).ConfigureAwait(false);
                return isDone ? null : Refusal(step, outcome);
            }

            Apply(step, receipt);
            Update(Record with { MinedSteps = i + 1, LastMined = receipt.TransactionHash });
        }

        return null;
    }

    /// <summary>Applies a mined step. Sent again, it would create contracts that no stored registration fits.</summary>
    private async Task<ProvisioningOutcome.Failed?> RecallAsync(
        DeploymentStep step, CancellationToken cancellationToken)
    {
        L1Sender sender = SenderOf(step);
        Hash256[] hashes = await sender.Journal
            .FindHashesAsync(sender.Address, RequestOf(step) with { Name = step.Name }, cancellationToken)
            .ConfigureAwait(false);
        if (hashes.Length == 0)
        {
            return new(
                $"The step '{step.Name}' is mined, but {DeploymentRecord.JournalFileName} lacks the transaction "
                + "that this run would send for it.",
                "Resume with that file, and with the release and the options that began the deployment. Or deploy "
                + "anew into another data folder, and keep this one: its keys hold ETH, and maybe stakes.");
        }

        return await ApplyMinedAsync(step, hashes, cancellationToken).ConfigureAwait(false);
    }

    private async Task<ProvisioningOutcome.Failed?> ConfirmAsync(CancellationToken cancellationToken)
    {
        foreach ((Hash256 hash, DeploymentStep step) in _mined.ToArray())
        {
            if (await ApplyMinedAsync(step, [hash], cancellationToken).ConfigureAwait(false) is { } lost)
            {
                return lost;
            }
        }

        return null;
    }

    private async Task<ProvisioningOutcome.Failed?> ApplyMinedAsync(
        DeploymentStep step, Hash256[] hashes, CancellationToken cancellationToken)
    {
        L1Failure? failure = null;
        foreach (Hash256 hash in hashes)
        {
            try
            {
                if (await client.GetReceiptAsync(hash, cancellationToken)
                    .ConfigureAwait(false) is { Succeeded: true } receipt)
                {
                    Apply(step, receipt);
                    return null;
                }
            }
            catch (L1Exception exception)
            {
                failure ??= exception.Failure;
            }
        }

        return new(
            $"The step '{step.Name}' is mined, but {client.Endpoint} gives no receipt of it (transaction {hashes[^1]})."
            + (failure is null ? "" : $" {failure.Message}"),
            $"Name an L1 endpoint that is in sync and keeps old receipts, {Resume} If a reorganisation has removed "
            + "it for good, deploy anew into another data folder, and keep this one: its keys hold ETH.");
    }

    private async Task<SenderOutcome> SendAsync(DeploymentStep step, CancellationToken cancellationToken)
    {
        SenderOutcome.NotSent? unprepared = step switch
        {
            DeploymentStep.Create { Part: RollupPart.ValidatorModule } when Record.InitialBaseFee is null =>
                await FixGenesisAsync(cancellationToken).ConfigureAwait(false),
            DeploymentStep.Register { Index: var index } when index >= Record.Registrations.Length =>
                await SignRegistrationAsync(keys.Signers[index], cancellationToken).ConfigureAwait(false),
            DeploymentStep.Draw => await WaitForValidatorsAsync(cancellationToken).ConfigureAwait(false),
            _ => null,
        };
        return unprepared ?? await SenderOf(step)
            .SendAsync(RequestOf(step) with { Name = step.Name }, cancellationToken).ConfigureAwait(false);
    }

    private L1Sender SenderOf(DeploymentStep step) => step is DeploymentStep.Deposit ? keeper : payer;

    internal static L1Request PartRequest(RollupContracts contracts, RollupPart part, RollupParameters parameters)
    {
        (Address? to, Bytes data) = contracts.Creation(part, parameters);
        return new L1Request(to, data);
    }

    /// <summary>A deposit with the gas of a transfer on the L2.</summary>
    internal static L1Request DepositRequest(Address rollup, Address to, UInt256 value) =>
        new(rollup, RollupCalls.Deposit(to, 21_000, []), value);

    private L1Request RequestOf(DeploymentStep step) => step switch
    {
        DeploymentStep.Fund fund => new(fund.Receiver(keys), default, fund.Value),
        DeploymentStep.FundDeposits => new(keys.Keeper.Address, default, step.Value),
        DeploymentStep.Verifier => new(null, plan.Safeguards.ProversWith(keys.Prover.Address).CodeOf(Record.Contract)),
        DeploymentStep.Standby => new(null, plan.Safeguards.Standby.CodeOf(Record.Contract)),
        DeploymentStep.Treasury => new(null, TreasuryCalls.Creation(
            Contracts.Rollup, plan.FeeRecipient ?? plan.Owner ?? payer.Address, FeeTerms.Default, Payees())),
        DeploymentStep.Create create => PartRequest(Contracts, create.Part, ParametersOf(create.Part)),
        DeploymentStep.Register register => new(Contracts.Rollup, Record.Registrations[register.Index], register.Value),
        DeploymentStep.Warm warm => new(Contracts.Rollup, RollupAbi.WarmRing(warm.From, warm.To)),
        DeploymentStep.Deposit deposit => DepositRequest(Contracts.Rollup, deposit.To, deposit.Amount),
        DeploymentStep.Publish => new(Contracts.Rollup, GenesisRecord.Publish(Genesis!)),
        DeploymentStep.LimitSeats limit => new(Contracts.Rollup, RollupAbi.LimitSeats((ulong)limit.Seats)),
        DeploymentStep.Draw => new(Contracts.Rollup, RollupAbi.SetUpEpoch),
        _ => throw new InvalidOperationException($"Unknown step {step}."),
    };

    /// <summary>The treasury refills each key up to what the deployment gave it.</summary>
    private TreasuryPayee[] Payees() => plan.KeyFunds.IsZero
        ? []
        :
        [
            Payee(keys.Publisher, plan.KeyFunds),
            Payee(keys.Keeper, plan.KeyFunds),
            Payee(keys.Prover, plan.ProverFunds),
        ];

    private static TreasuryPayee Payee(IL1Signer key, UInt256 funds) =>
        TreasuryPayee.Of(key.Address, UInt256.Min(funds, TreasuryPayee.MaxAmount));

    /// <summary>Before genesis is fixed, so that the other operators can take their time.</summary>
    private ProvisioningOutcome.Failed? FindMissingConsent()
    {
        byte[] message = RollupDigests.Registration(plan.ChainId, Contracts.Rollup, Withdrawer);
        Address[] missing =
            [.. from one in keys.Signers.OfType<NamedValidator>() where one.Find(message) is null select one.Address];
        return missing.Length == 0 ? null : new(
            $"The deployment waits for the consent of the validators {string.Join(", ", missing)}.",
            $"Have each operator run cloud validator consent --rollup {Contracts.Rollup} --chain-id {plan.ChainId} "
            + $"--withdrawer {Withdrawer} --key FILE. Add each result with --consent, {Resume}");
    }

    /// <summary>Block 0 names the rollup's address and its start, so only the later parts can know its hash.</summary>
    private RollupParameters ParametersOf(RollupPart part)
    {
        if (part < RollupPart.ValidatorModule)
        {
            return Parameters;
        }

        _genesisHash ??= GenesisWorld.HashOf(GenesisWithoutKeys());
        return Parameters with { GenesisHash = _genesisHash.Value };
    }

    private GenesisConfig GenesisWithoutKeys() => RollupProvisioner.GenesisOf(
        plan, Contracts.Rollup, Contracts.Treasury, DateTimeOffset.FromUnixTimeSeconds(Record.Genesis!.Value), Record);

    /// <summary>Adds the validators and their BLS keys.</summary>
    private async Task<ProvisioningOutcome.Failed?> CompleteGenesisAsync(CancellationToken cancellationToken)
    {
        bool usesBls = plan.BatchScheme == BatchScheme.Bls;
        BlsSecrets secrets = new(new SigningContext(plan.ChainId, Contracts.Rollup), keys.Keeper);
        foreach (IL1Signer validator in usesBls ? keys.Signers.Skip(Record.BlsKeys.Length) : [])
        {
            BlsKey key;
            try
            {
                key = await secrets.CreateAsync(validator, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException exception)
            {
                return new(
                    $"Validator {validator.Address} did not sign its BLS key: {exception.Message}",
                    "Check its signer, then start again.");
            }

            Update(Record with { BlsKeys = Record.BlsKeys.Add(key) });
        }

        Genesis = GenesisWithoutKeys() with
        {
            Validators = [.. keys.Signers.Select(static validator => validator.Address)],
            Batches = plan.Batches is { } batches ? batches with { BlsKeys = usesBls ? Record.BlsKeys : [] } : null,
        };
        return Genesis.Validate() is { IsEmpty: false } faults
            ? new(string.Join(" ", faults), "Correct the plan of the rollup.")
            : null;
    }

    private void Apply(DeploymentStep step, L1Receipt receipt)
    {
        _mined[receipt.TransactionHash] = step;
        switch (step)
        {
            case DeploymentStep.Verifier:
                Verifier = receipt.ContractAddress!.Value;
                break;
            case DeploymentStep.Standby:
                _standby = receipt.ContractAddress!.Value;
                break;
            case DeploymentStep.Treasury:
                Contracts = Contracts with { Treasury = receipt.ContractAddress!.Value };
                break;
            case DeploymentStep.Create create:
                Contracts = Contracts.With(create.Part, receipt);
                Creation = receipt;
                break;
            case DeploymentStep.Register:
                _lastRegistration = receipt;
                break;
        }
    }

    /// <summary>As late as possible, and with two L1 blocks for each step up to the last registration.</summary>
    private async Task<SenderOutcome.NotSent?> FixGenesisAsync(CancellationToken cancellationToken)
    {
        L1Block head;
        try
        {
            head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return new SenderOutcome.NotSent(exception.Message);
        }

        int steps = RollupContracts.Order.Count(part => part >= RollupPart.ValidatorModule) + plan.CommitteeSize;
        long genesis = Record.Genesis ?? ((long)head.Timestamp + ((long)plan.L1Slot.TotalSeconds * 2 * (steps + 1)));
        ulong floor = FeeTerms.Default.FloorAt(L1Prices.AtReserve(head.BaseFeePerGas));
        Update(Record with { Genesis = genesis, InitialBaseFee = floor, Plan = HashOf(plan, keys, genesis) });
        return null;
    }

    private async Task<SenderOutcome.NotSent?> SignRegistrationAsync(
        IL1Signer validator, CancellationToken cancellationToken)
    {
        byte[] message = RollupDigests.Registration(plan.ChainId, Contracts.Rollup, Withdrawer);
        SigningOutcome signing = await validator.SignAsync(message, cancellationToken).ConfigureAwait(false);
        if (signing is not SigningOutcome.Signed signed)
        {
            return new SenderOutcome.NotSent(((SigningOutcome.Failed)signing).Message);
        }

        Bytes call = RollupCalls.Register(Withdrawer, CompactSignature.From(signed.Signature));
        Update(Record with { Registrations = Record.Registrations.Add(call) });
        return null;
    }

    /// <summary>A validator that registers before genesis joins at once, and a later one in the next epoch.</summary>
    private async Task<SenderOutcome.NotSent?> WaitForValidatorsAsync(CancellationToken cancellationToken)
    {
        L1Block block;
        try
        {
            block = await client.GetBlockAsync(_lastRegistration!.BlockHash, cancellationToken).ConfigureAwait(false)
                ?? throw new L1Exception(
                    new L1Failure.Unavailable("L1 lacks a block that it should have. Wait until the node is in sync."));
        }
        catch (L1Exception exception)
        {
            return new SenderOutcome.NotSent(exception.Message);
        }

        RollupClock clock = RollupClock.Of(Parameters);
        ulong epoch = (clock.EpochAt(block.Timestamp) + 1) ?? 0;
        DateTimeOffset start = DateTimeOffset.FromUnixTimeSeconds((long)clock.StartOf(epoch * clock.EpochSlots));
        if (epoch > 0)
        {
            Progress?.Invoke(
                $"validators have registered after genesis, and join when epoch {epoch} begins at {start:u}");
        }

        try
        {
            await Reach(start, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (TimeoutException stalled)
        {
            return new SenderOutcome.NotSent(stalled.Message);
        }
    }

    private async Task<bool> IsDrawnAsync(CancellationToken cancellationToken) =>
        await client.GetHeadAsync(cancellationToken).OrDefaultAsync().ConfigureAwait(false) is { } head
        && RollupClock.Of(Parameters).EpochAt(head.Timestamp) is { } epoch
        && await client.ViewAsync(Contracts.Rollup, RollupAbi.Committees(epoch), cancellationToken)
            .OrDefaultAsync().ConfigureAwait(false) is { IsZero: false };

    private void Update(DeploymentRecord next)
    {
        Store?.Invoke(next);
        Record = next;
    }

    private ProvisioningOutcome.Failed Refusal(DeploymentStep step, SenderOutcome outcome) => outcome switch
    {
        SenderOutcome.Reverted reverted => new(
            $"The step '{step.Name}' reverted in transaction {reverted.Receipt.TransactionHash}.",
            $"Check that L1 has the opcodes and precompiles of Prague, {Resume}")
        {
            IsCostlyToRepeat = true,
        },
        SenderOutcome.NotMined waiting => new(
            $"The step '{step.Name}' was not mined within {waiting.After.TotalSeconds:0} s.",
            $"Check that L1 makes blocks, {Resume}"),
        SenderOutcome.NotSent { IsNonceTaken: true } lost => new(
            $"The step '{step.Name}' has no receipt at {client.Endpoint}. {lost.Message}",
            $"Check that the endpoint is in sync and serves receipts, {Resume}")
        {
            IsCostlyToRepeat = true,
        },
        SenderOutcome.NotSent refused => new(
            $"The step '{step.Name}' was not sent: {refused.Message}",
            $"Check that {SenderOf(step).Address} has ETH on L1 and that L1 can be reached, {Resume}"),
        _ => throw new InvalidOperationException($"Unknown outcome {outcome}."),
    };
}
