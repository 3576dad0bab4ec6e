using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Governance;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Vault;

/// <summary>Enrols validators and provers with the treasury, and claims their repayments. It keeps no state.</summary>
/// <param name="sender">Who pays.</param>
/// <param name="l1ChainId">L1's chain id.</param>
/// <param name="treasury">The treasury.</param>
internal sealed class RepaymentKeeper(L1Sender sender, ulong l1ChainId, Address treasury)
{
    private readonly ContractCaller _caller = new(sender, sender.Client, treasury, TreasuryCalls.Artifact);

    /// <summary>The founder's part: it acts for the provers, and frees the shares that others do not need.</summary>
    /// <param name="payees">The keys that are refilled anyway.</param>
    /// <param name="head">L1's newest block.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>The steps that are due.</returns>
    public Task<L1Result<Step[]>> PlanForAllAsync(IEnumerable<Address> payees, L1Block head, CancellationToken token) =>
        PlanAsync(
            roster => roster.Provers.Except(payees).Except(roster.Enrolled.Select(static one => one.Account))
                .Select(prover => StepOf($"the enrolment of prover {prover}", RepaymentCalls.EnrolProver(prover)))
                .Concat(Claims(roster.Enrolled, head)),
            token);

    /// <summary>A member's part: it acts for its own validators.</summary>
    /// <param name="validators">Their keys.</param>
    /// <param name="keys">The keys that pay for them.</param>
    /// <param name="head">L1's newest block.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>The steps that are due. The treasury refuses to enrol a validator outside the set.</returns>
    public Task<L1Result<Step[]>> PlanForOwnAsync(
        IReadOnlyList<IL1Signer> validators, ImmutableArray<Address> keys, L1Block head, CancellationToken token)
    {
        Hash256 hash = RepaymentCalls.HashOf(keys);
        return PlanAsync(
            roster => validators
                .Where(own => !roster.Enrolled.Any(one => one.Account == own.Address && one.KeysHash == hash))
                .Select(own => new Step($"the enrolment of validator {own.Address}", end => EnrolAsync(own, keys, end)))
                .Concat(Claims(roster.Enrolled.Where(one => validators.Any(own => own.Address == one.Account)), head)),
            token);
    }

    private async Task<L1Result<Step[]>> PlanAsync(
        Func<RepaymentCalls.Roster, IEnumerable<Step>> plan, CancellationToken token)
    {
        PinnedViews views = new(sender.Client, treasury, BlockTag.Latest, token);
        Bytes answer = await views.TryCallAsync(new L1Call(treasury, RepaymentCalls.Workers)).ConfigureAwait(false);
        RepaymentCalls.Roster? roster = RepaymentCalls.ReadWorkers(answer);

        // The treasury of an earlier release lacks the function.
        views.Expect(roster is not null || answer.Length == 0);
        return views.Result<Step[]>(roster is null ? [] : [.. plan(roster)]);
    }

    private IEnumerable<Step> Claims(IEnumerable<RepaymentCalls.Worker> workers, L1Block head) => workers
        .Where(one => VaultRules.IsWorthClaiming(one.Share, head, sender.Policy.MinTip))
        .Select(one => StepOf($"the repayment of {one.Account}", RepaymentCalls.Repay(one.Account)));

    private Step StepOf(string name, Bytes data) => new(name, token => _caller.SendAsync(data, null, token));

    private async Task<ContractCallOutcome> EnrolAsync(
        IL1Signer validator, ImmutableArray<Address> keys, CancellationToken token)
    {
        PinnedViews views = new(sender.Client, treasury, BlockTag.Latest, token);
        Bytes answer = await views.CallAsync(RepaymentCalls.Nonce(validator.Address)).ConfigureAwait(false);
        if (!views.Result(new AbiReader(answer.Span).UInt64()).TryGet(out ulong nonce, out L1Failure? failure))
        {
            return new ContractCallOutcome.Delayed(failure.Message);
        }

        byte[] message = RollupDigests.Enrolment(l1ChainId, treasury, RepaymentCalls.HashOf(keys), nonce);
        SigningOutcome outcome = await validator.SignAsync(message, token).ConfigureAwait(false);
        if (outcome is not SigningOutcome.Signed signed)
        {
            return new ContractCallOutcome.Delayed(((SigningOutcome.Failed)outcome).Message);
        }

        Bytes data = RepaymentCalls.EnrolValidator(validator.Address, keys, CompactSignature.From(signed.Signature));
        return await _caller.SendAsync(data, null, token).ConfigureAwait(false);
    }

    /// <summary>One L1 transaction, which is simulated first. Its name is the subject of a sentence.</summary>
    internal sealed record Step(string Name, Func<CancellationToken, Task<ContractCallOutcome>> SendAsync);
}
