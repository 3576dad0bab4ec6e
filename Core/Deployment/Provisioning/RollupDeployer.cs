using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Deployment.Provisioning;

/// <summary>
/// Deploys a rollup's contracts and registers its validators. It keeps no record: <see cref="RollupProvisioner"/> runs
/// a whole deployment, and resumes one that was interrupted.
/// </summary>
public sealed class RollupDeployer
{
    /// <summary>Gas of a transfer on the L2.</summary>
    private const ulong TransferGas = 21_000;

    private readonly L1Sender _sender;

    /// <summary>Makes a deployer.</summary>
    /// <param name="sender">Who pays.</param>
    public RollupDeployer(L1Sender sender) => _sender = sender;

    /// <summary>Deploys the verifier of attested proofs.</summary>
    /// <param name="provers">Addresses of the provers.</param>
    /// <param name="threshold">How many of them prove.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome; the contract's address is in the receipt.</returns>
    public Task<SenderOutcome> DeployVerifierAsync(IReadOnlyList<Address> provers, int threshold, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(provers);
        Bytes code = new ProverSet([.. provers], (ulong)threshold).CodeOf(ContractVersions.Newest);
        return _sender.SendAsync(new L1Request(null, code), cancellationToken);
    }

    /// <summary>Deploys the rollup's contracts, each by a transaction of its own.</summary>
    /// <param name="parameters">Its parameters.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome of the first that failed, or of the last, whose receipt has the rollup's address.</returns>
    public async Task<SenderOutcome> DeployAsync(
        RollupParameters parameters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        parameters = parameters.Registrar == default ? parameters with { Registrar = _sender.Address } : parameters;
        RollupContracts contracts = new(_sender.ChainId);
        L1Receipt? last = null;
        foreach (RollupPart part in RollupContracts.Order)
        {
            SenderOutcome outcome =
                await _sender.SendAsync(PartRequest(contracts, part, parameters), cancellationToken)
                    .ConfigureAwait(false);
            if (outcome is not SenderOutcome.Mined mined)
            {
                return outcome;
            }

            last = mined.Receipt;
            contracts = contracts.With(part, last);
        }

        // The factory creates the rollup, so L1's own receipt names no contract.
        return new SenderOutcome.Mined(last! with { ContractAddress = contracts.Rollup });
    }

    /// <summary>Prepares the places of the checkpoint ring, so that the first checkpoints cost as little as the later ones.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="ringSize">Its <see cref="RollupParameters.RingSize"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome of the last transaction, or of the first that failed.</returns>
    public async Task<SenderOutcome> WarmAsync(Address rollup, uint ringSize, CancellationToken cancellationToken = default)
    {
        SenderOutcome? outcome = null;
        foreach (DeploymentStep.Warm step in DeploymentStep.Warming(ringSize))
        {
            L1Request request = new(rollup, RollupAbi.WarmRing(step.From, step.To));
            outcome = await _sender.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (outcome is not SenderOutcome.Mined)
            {
                break;
            }
        }

        return outcome!;
    }

    /// <summary>Registers a validator with the sender's money; the sender gets the stake back.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="parameters">What it was deployed with.</param>
    /// <param name="validator">The validator's key.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome.</returns>
    public Task<SenderOutcome> RegisterAsync(Address rollup, RollupParameters parameters, IL1Signer validator, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        return RegisterAsync(rollup, parameters.ChainId, parameters.Stake, validator, _sender.Address, cancellationToken);
    }

    /// <summary>Registers a validator with the sender's money.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="chainId">Chain id of the L2, which the signature is bound to.</param>
    /// <param name="stake">What the contract requires, in wei.</param>
    /// <param name="validator">The validator's key.</param>
    /// <param name="withdrawer">Who may begin its exit, and gets the stake back.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome.</returns>
    public async Task<SenderOutcome> RegisterAsync(
        Address rollup, ulong chainId, UInt256 stake, IL1Signer validator, Address withdrawer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(validator);
        SigningOutcome signing = await validator.SignAsync(RollupDigests.Registration(chainId, rollup, withdrawer), cancellationToken).ConfigureAwait(false);
        return signing switch
        {
            SigningOutcome.Signed signed => await _sender.SendAsync(
                new L1Request(rollup, RollupCalls.Register(withdrawer, CompactSignature.From(signed.Signature)), stake), cancellationToken).ConfigureAwait(false),
            SigningOutcome.Failed failed => new SenderOutcome.NotSent(failed.Message),
            _ => throw new InvalidOperationException($"Unknown outcome {signing}."),
        };
    }

    /// <summary>Sends money to an account of the L2 through the inbox.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="to">The account.</param>
    /// <param name="value">Wei.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it on L1; the L2 follows.</returns>
    public Task<SenderOutcome> DepositAsync(Address rollup, Address to, UInt256 value, CancellationToken cancellationToken = default) =>
        _sender.SendAsync(DepositRequest(rollup, to, value), cancellationToken);

    /// <summary>Draws the committees that are due in this epoch.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The outcome; the committees are in the receipt's events.</returns>
    public Task<SenderOutcome> SetUpEpochAsync(Address rollup, CancellationToken cancellationToken = default) =>
        _sender.SendAsync(new L1Request(rollup, RollupAbi.SetUpEpoch), cancellationToken);

    internal static L1Request PartRequest(RollupContracts contracts, RollupPart part, RollupParameters parameters)
    {
        (Address? to, Bytes data) = contracts.Creation(part, parameters);
        return new L1Request(to, data);
    }

    internal static L1Request DepositRequest(Address rollup, Address to, UInt256 value) =>
        new(rollup, RollupCalls.Deposit(to, TransferGas, []), value);
}
