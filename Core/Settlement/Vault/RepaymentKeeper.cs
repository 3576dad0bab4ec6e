using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Vault;

/// <summary>Enrols validators and provers with the treasury, and claims their repayments. Not thread-safe.</summary>
/// <param name="sender">Who pays.</param>
/// <param name="l1ChainId">L1's chain id.</param>
/// <param name="treasury">The treasury.</param>
internal sealed class RepaymentKeeper(L1Sender sender, ulong l1ChainId, Address treasury)
{
    private readonly ContractCaller _caller = new(sender, sender.Client, treasury, TreasuryCalls.Artifact);

    /// <summary>For each validator, the nonce of the newest enrolment that was signed here.</summary>
    private readonly Dictionary<Address, ulong> _signed = [];

    /// <summary>Own validators whose key has since signed an enrolment elsewhere, as of the last plan.</summary>
    /// <remarks>Nothing is sent for them, or both installations would pay for enrolments without end.</remarks>
    public IReadOnlyList<Address> Shared { get; private set; } = [];

    /// <summary>For a silo that has lost the duty: its successor's enrolments are no other installation's.</summary>
    public void Forget() => _signed.Clear();

    /// <summary>The founder's part: it acts for the provers, and frees the shares that others do not need.</summary>
    /// <param name="payees">The keys that are refilled anyway.</param>
    /// <param name="head">L1's newest block.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>The steps that are due.</returns>
    public async Task<Step[]> PlanForAllAsync(
        IEnumerable<Address> payees, L1Block head, CancellationToken token)
    {
        PinnedViews views = new(sender.Client, treasury, BlockTag.Latest, token);
        return await ReadRosterAsync(views).ConfigureAwait(false) is not { } roster
            ? []
            : [
                .. roster.Provers.Except(payees).Except(roster.Enrolled.Select(static one => one.Account))
                .Select(prover => StepOf($"the enrolment of prover {prover}", TreasuryAbi.EnrolProver(prover))),
                .. Claims(roster.Enrolled, head),
            ];
    }

    /// <summary>A member's part: it acts for its own validators.</summary>
    /// <param name="validators">Their keys.</param>
    /// <param name="keys">The keys that pay for them.</param>
    /// <param name="head">L1's newest block.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>The steps that are due. The treasury refuses to enrol a validator outside the set.</returns>
    public async Task<Step[]> PlanForOwnAsync(
        IReadOnlyList<IL1Signer> validators, ImmutableArray<Address> keys, L1Block head, CancellationToken token)
    {
        PinnedViews views = new(sender.Client, treasury, BlockTag.Latest, token);
        if (await ReadRosterAsync(views).ConfigureAwait(false) is not { } roster)
        {
            return [];
        }

        List<Step> steps = [];
        List<Address> shared = [];
        foreach (IL1Signer own in validators)
        {
            RepaymentCalls.Worker? worker = roster.Enrolled.FirstOrDefault(one => one.Account == own.Address);
            if (worker?.KeysHash != RepaymentCalls.HashOf(keys))
            {
                // A reorganisation can bring former keys back too, but it does not raise the nonce.
                ulong nonce = await views.ReadAsync(TreasuryAbi.Nonces(own.Address)).ConfigureAwait(false);
                if (worker is not null && _signed.TryGetValue(own.Address, out ulong signed) && nonce > signed + 1)
                {
                    shared.Add(own.Address);
                    continue;
                }

                steps.Add(new($"the enrolment of validator {own.Address}", end => EnrolAsync(own, keys, nonce, end)));
            }

            steps.AddRange(Claims(worker is null ? [] : [worker], head));
        }

        Shared = shared;
        return [.. steps];
    }

    /// <summary>Null for the treasury of an earlier release, which lacks the function.</summary>
    private async Task<RepaymentCalls.Roster?> ReadRosterAsync(PinnedViews views)
    {
        Bytes answer = await views.TryCallAsync(new L1Call(treasury, TreasuryAbi.Workers.Data)).ConfigureAwait(false);
        RepaymentCalls.Roster? roster = RepaymentCalls.ReadWorkers(answer);
        views.Expect(roster is not null || answer.Length == 0);
        return roster;
    }

    private IEnumerable<Step> Claims(IEnumerable<RepaymentCalls.Worker> workers, L1Block head) => workers
        .Where(one => VaultRules.IsWorthClaiming(one.Share, head, sender.Policy.MinTip))
        .Select(one => StepOf($"the repayment of {one.Account}", TreasuryAbi.Repay(one.Account)));

    private Step StepOf(string name, Bytes data) => new(name, token => _caller.SendAsync(data, null, token));

    private async Task<ContractCallOutcome> EnrolAsync(
        IL1Signer validator, ImmutableArray<Address> keys, ulong nonce, CancellationToken token)
    {
        byte[] message = RollupDigests.Enrolment(l1ChainId, treasury, RepaymentCalls.HashOf(keys), nonce);
        SigningOutcome outcome = await validator.SignAsync(message, token).ConfigureAwait(false);
        if (outcome is not SigningOutcome.Signed signed)
        {
            return new ContractCallOutcome.Delayed(((SigningOutcome.Failed)outcome).Message);
        }

        _signed[validator.Address] = nonce;
        Bytes data = RepaymentCalls.EnrolValidator(validator.Address, keys, CompactSignature.From(signed.Signature));
        return await _caller.SendAsync(data, null, token).ConfigureAwait(false);
    }

    /// <summary>One L1 transaction, which is simulated first. Its name is the subject of a sentence.</summary>
    internal sealed record Step(string Name, Func<CancellationToken, Task<ContractCallOutcome>> SendAsync);
}
