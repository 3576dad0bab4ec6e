using Cloud.Deployment.Governance;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Rollups;

namespace Cloud.Harness;

/// <summary>Sends single steps of a deployment, which <see cref="RollupProvisioner"/> runs only as a whole.</summary>
/// <param name="sender">Who pays.</param>
internal sealed class RollupDeployer(L1Sender sender)
{
    /// <summary>The time by which a deployment has registered the validators, with L1 blocks to spare.</summary>
    public static TimeSpan TimeFor(RollupPlan plan) =>
        plan.L1Slot * (2 * (plan.CommitteeSize + RollupContracts.Order.Length + 2));

    /// <summary>Deploys the verifier of attested proofs.</summary>
    public Task<SenderOutcome> DeployVerifierAsync(
        IReadOnlyList<Address> provers, int threshold, CancellationToken token)
    {
        Bytes code = new ProverSet([.. provers], (ulong)threshold).CodeOf(ContractVersions.Newest);
        return sender.SendAsync(new L1Request(null, code), token);
    }

    /// <summary>Deploys the rollup's contracts, each by a transaction of its own.</summary>
    /// <returns>The outcome of the first that failed, or of the last, whose receipt has the rollup's address.</returns>
    public async Task<SenderOutcome> DeployAsync(RollupParameters parameters, CancellationToken token)
    {
        parameters = parameters.Registrar == default ? parameters with { Registrar = sender.Address } : parameters;
        RollupContracts contracts = new(sender.ChainId);
        L1Receipt? last = null;
        foreach (RollupPart part in RollupContracts.Order)
        {
            SenderOutcome outcome =
                await sender.SendAsync(DeploymentRun.PartRequest(contracts, part, parameters), token);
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

    /// <summary>Prepares the places of the checkpoint ring.</summary>
    /// <returns>The outcome of the last transaction, or of the first that failed.</returns>
    public async Task<SenderOutcome> WarmAsync(Address rollup, uint ringSize, CancellationToken token)
    {
        SenderOutcome? outcome = null;
        foreach (DeploymentStep.Warm step in DeploymentStep.Warming(ringSize))
        {
            outcome = await sender.SendAsync(new L1Request(rollup, RollupAbi.WarmRing(step.From, step.To)), token);
            if (outcome is not SenderOutcome.Mined)
            {
                break;
            }
        }

        return outcome!;
    }

    /// <summary>Registers a validator with the sender's money; the sender gets the stake back.</summary>
    public async Task<SenderOutcome> RegisterAsync(
        Address rollup, RollupParameters parameters, IL1Signer validator, CancellationToken token)
    {
        byte[] consent = RollupDigests.Registration(parameters.ChainId, rollup, sender.Address);
        SigningOutcome.Signed signed = (SigningOutcome.Signed)await validator.SignAsync(consent, token);
        Bytes call = RollupCalls.Register(sender.Address, CompactSignature.From(signed.Signature));
        return await sender.SendAsync(new L1Request(rollup, call, parameters.Stake), token);
    }

    /// <summary>Sends wei to an account of the L2 through the inbox.</summary>
    public Task<SenderOutcome> DepositAsync(Address rollup, Address to, UInt256 value, CancellationToken token) =>
        sender.SendAsync(DeploymentRun.DepositRequest(rollup, to, value), token);

    /// <summary>Draws the committees that are due in this epoch.</summary>
    public Task<SenderOutcome> SetUpEpochAsync(Address rollup, CancellationToken token) =>
        sender.SendAsync(new L1Request(rollup, RollupAbi.SetUpEpoch), token);
}
