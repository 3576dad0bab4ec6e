using System.Runtime.CompilerServices;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Promises;

/// <summary>Brings one promise to L1. Each transaction is simulated first. Not thread-safe.</summary>
/// <param name="promise">The promise.</param>
/// <param name="l1">What L1 shows about its slot.</param>
/// <param name="sender">Who pays, and gets the rewards.</param>
/// <param name="isDryRun">Whether to send nothing, and to report estimates.</param>
public sealed class PromiseChallenge(SignedPromise promise, SlotOnL1 l1, L1Sender sender, bool isDryRun)
{
    private readonly SigningDomains _domains = new(promise.Proof.Context);
    private readonly ContractCaller _caller = new(sender, sender.Client, promise.Proof.Context.Rollup);
    private readonly WithholdingCalls _withholding = WithholdingCalls.Of(l1.Deployed.Contract, l1.Deployed.Clock);

    // What a dry run has taken from each stake so far.
    private readonly Dictionary<Address, UInt256> _taken = [];

    /// <summary>Whether the promise is locked, and L1 can still take its checkpoint in order.</summary>
    public bool AwaitsLockedCheckpoint => promise.Lock is not null && l1.IsAwaited;

    /// <summary>What has become of the promise on L1, in a sentence.</summary>
    public string Fate => (l1.Standing, l1.Reading) switch
    {
        _ when IsForeign => $"the proof promises nothing: L1 selected another committee for slot {promise.SignedIn}",
        (null, _) when l1.IsAwaited => $"L1 has no checkpoint of slot {promise.Slot} yet",
        (null, _) => $"the promise is broken: L1 has skipped slot {promise.Slot}",
        ({ } posted, _) when IsKept => $"the promise holds: it is in checkpoint {posted.Number} on L1",
        ({ } posted, CheckpointReading.Unavailable missing) =>
            $"L1 has checkpoint {posted.Number} for slot {promise.Slot}, whose blobs are missing: {missing.Message}",
        ({ } posted, _) => $"the promise is broken: checkpoint {posted.Number} on L1 has slot {promise.Slot} otherwise",
    };

    private bool IsKept => (l1.Standing is { } posted && posted.Record.PayloadHash == promise.Lock?.Checkpoint.Hash)
        || (l1.Reading is CheckpointReading.Readable readable && promise.IsKeptBy(readable.Data));

    /// <summary>Offline, a proof is valid with any committee that it names.</summary>
    private bool IsForeign =>
        State.Committees.GetValueOrDefault(l1.Deployed.Clock.EpochOf(promise.SignedIn)) is { } committee
        && (promise.Proof.Committee is { } named
            ? named.Commitment() != committee.Commitment()
            : Liability.Of(promise.Proof.Rungs[0])?.Producer is { } producer
                && producer != committee.ProposerAt(promise.Slot));

    private RollupState State => l1.View.State;

    private Address Rollup => promise.Proof.Context.Rollup;

    /// <summary>Has each validator slashed that contradicts itself in the slot, or has withheld the lock.</summary>
    /// <param name="others">Signatures from anywhere, besides those of the promise and of L1.</param>
    /// <param name="reported">Evidence from anywhere.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>A step for each fault, once it is done; or one step that says that there is no fault.</returns>
    public async IAsyncEnumerable<ChallengeStep> SlashAsync(
        IEnumerable<SignedStatement> others,
        IEnumerable<Evidence> reported,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        IEnumerable<SignedStatement> signatures = SignedStatement.In(promise.Proof).Concat(l1.Signatures).Concat(others)
            .Where(signed => IsAbout(signed.Statement.Duty.Slot));
        HashSet<(Address, ContractFault?)> faults = [];
        foreach (Evidence evidence in
            Contradictions.In(_domains, signatures).Concat(reported.Where(ContractVersions.Newest.Judges)))
        {
            if (ContractFault.Of(evidence) is { } fault && IsAbout(fault.Slot)
                && evidence.Verify(_domains) is EvidenceVerdict.Proven { Offender: var offender }
                && faults.Add((offender, fault)))
            {
                yield return await BringAsync(offender, fault, evidence, cancellationToken).ConfigureAwait(false);
            }
        }

        foreach ((Address proposer, Bytes evidence) in FindWithholders().Where(one => faults.Add((one.Proposer, null))))
        {
            string fault = $"withheld the locked checkpoint of slot {promise.Slot}";
            yield return await ChargeAsync(proposer, fault, l1.Penalties.Withholding, evidence, cancellationToken)
                .ConfigureAwait(false);
        }

        if (faults.Count == 0)
        {
            yield return new ChallengeStep.Fruitless(
                $"nobody can be slashed: no key is known to have signed twice at one position of slot {promise.Slot}. "
                + "The contract takes no stake for silence, and no attestations of flashblocks as evidence");
        }
    }

    /// <summary>Calls for the promise's locked checkpoint, which reserves the next place on L1 for it.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    /// <exception cref="InvalidOperationException">The promise has no lock.</exception>
    public async Task<ChallengeStep> CallAsync(CancellationToken cancellationToken = default)
    {
        LockCertificate locked = promise.Lock ?? throw new InvalidOperationException("The promise has no lock.");
        string what = $"the checkpoint of slot {promise.Slot} cannot be called for";
        string? obstacle = !l1.Deployed.Late.IsPossible ? "this contract knows no locks"
            : locked.Checkpoint.Parent != State.Pending.Record.PayloadHash
                ? "its parent is not L1's newest checkpoint. Challenge with a proof of the first slot that L1 lacks"
            : l1.Deployed.Contract.LocksNameBlobs && locked.Data is null ? "the proof lacks the signatures of its blobs"
            : !_withholding.MayCall(State, locked) ? "a call for its place is on L1 already"
            : null;
        return obstacle is null && _withholding.CallFor(State, locked) is { } call
            ? await SendAsync(call, what, (paid, _) => new ChallengeStep.Called(promise.Slot, paid), cancellationToken)
                .ConfigureAwait(false)
            : new ChallengeStep.Fruitless($"{what}: {obstacle ?? "L1 lacks its committee, or messages that it takes"}");
    }

    /// <summary>Checks a locked checkpoint, and gives the most gas that posting it takes.</summary>
    /// <param name="publication">The checkpoint, from anybody.</param>
    /// <returns>What a dry run reports for it.</returns>
    public ChallengeStep Quote(LatePublication publication)
    {
        ArgumentNullException.ThrowIfNull(publication);
        (LockedCheckpoint checkpoint, ulong slot) = (publication.Checkpoint, publication.Checkpoint.Header.Slot);
        if (checkpoint.Check(_domains, publication.Committee) is { } damage)
        {
            return new ChallengeStep.Fruitless($"the checkpoint of slot {slot} cannot be posted: {damage}");
        }

        GasLimits limits = GasLimits.Of(l1.View.Head.Fork);
        int parts = PartLayout.Dense.Parts(checkpoint.Blobs.Length);
        ulong gas = limits.ForLocked(1, publication.Committee.Size, parts) + (limits.Checkpoint * (ulong)parts);
        return new ChallengeStep.Posted(slot, new L1Expense(gas, l1.GasPrice * gas, null));
    }

    private bool IsAbout(ulong slot) => slot == promise.Slot || slot == promise.SignedIn;

    private IEnumerable<(Address Proposer, Bytes Evidence)> FindWithholders() =>
        promise.Lock is { } locked && l1.Deployed.Clock.SlotAt(l1.View.Head.Timestamp) is { } current
            ? from debtor in _withholding.FindDebtors(_withholding.ChooseState(State, l1.WhenPassed), current, locked)
              where debtor.Call.PayloadHash == locked.Checkpoint.Hash
              select (debtor.Proposer, debtor.Evidence)
            : [];

    private async Task<ChallengeStep> BringAsync(
        Address offender, ContractFault fault, Evidence evidence, CancellationToken cancellationToken)
    {
        string deed = evidence switch
        {
            Evidence.SkippedCommit skipped => $"committed and skipped view {skipped.Index} of slot {fault.Slot}",
            _ => $"signed twice: {evidence.Position}",
        };
        EvidenceCalls calls = new(sender.Client, Rollup);
        string? obstacle = State.FindPunishment(offender, fault.Kind, fault.Slot) is { } paid
                ? $"it has paid for that in L1 transaction {paid.Transaction}"
            : !l1.Deployed.Contract.Judges(evidence) ? "this contract takes no stake for that"
            : null;
        EvidenceCall call = obstacle is null
            ? await calls.PrepareAsync(offender, evidence, cancellationToken).ConfigureAwait(false)
            : new EvidenceCall.Useless(obstacle);
        return call switch
        {
            EvidenceCall.Ready ready => await ChargeAsync(
                offender, deed, l1.Penalties.Equivocation, ready.Data, cancellationToken).ConfigureAwait(false),
            EvidenceCall.Useless useless => new ChallengeStep.Fruitless($"{offender} {deed}, but {useless.Reason}"),
            EvidenceCall.Unknown unknown => new ChallengeStep.Failed($"{offender} {deed}: {unknown.Reason}"),
            _ => throw new InvalidOperationException("A call of an unknown kind."),
        };
    }

    private async Task<ChallengeStep> ChargeAsync(
        Address offender, string deed, ulong share, Bytes call, CancellationToken cancellationToken)
    {
        RegisteredValidator validator;
        try
        {
            validator = await RegisteredValidator.ReadAsync(sender.Client, Rollup, offender, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return new ChallengeStep.Failed($"{offender} {deed}: {exception.Message}");
        }

        return await SendAsync(call, $"{offender} {deed}", Slashed, cancellationToken).ConfigureAwait(false);

        ChallengeStep Slashed(L1Expense expense, L1Receipt? receipt)
        {
            if (receipt?.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>().FirstOrDefault() is { } e)
            {
                return new ChallengeStep.Slashed(offender, deed, e.Amount, e.Reward, expense);
            }

            UInt256 taken = _taken.GetValueOrDefault(offender);
            UInt256 penalty = l1.Penalties.Of(share, validator.Stake, taken);
            _taken[offender] = taken + penalty;
            return new ChallengeStep.Slashed(offender, deed, penalty, l1.Penalties.RewardOf(penalty), expense);
        }
    }

    private async Task<ChallengeStep> SendAsync(
        Bytes call, string what, Func<L1Expense, L1Receipt?, ChallengeStep> done, CancellationToken cancellationToken)
    {
        (ulong gas, ContractCallOutcome? outcome) = isDryRun
            ? await _caller.EstimateAsync(call, cancellationToken).ConfigureAwait(false)
            : (0UL, await _caller.SendAsync(call, cancellationToken: cancellationToken).ConfigureAwait(false));
        return outcome switch
        {
            null => done(new L1Expense(gas, l1.GasPrice * gas, null), null),
            ContractCallOutcome.Mined { Receipt: var receipt } => done(L1Expense.Of(receipt), receipt),
            ContractCallOutcome.Refused refused => new ChallengeStep.Fruitless($"{what}: {Explain(refused)}"),
            ContractCallOutcome.Delayed delayed => new ChallengeStep.Failed($"{what}: {delayed.Reason}"),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    private static string Explain(ContractCallOutcome.Refused refused) => refused.Rule switch
    {
        "AlreadyPunished" => "it has paid for that already",
        "RolledBackSince" => "the chain was rolled back since, which frees all earlier skips",
        "StillTime" => $"its inclusion window is still open, {refused.Reason}",
        "SlotClosed" => $"its epoch can no longer be proven, {refused.Reason}",
        _ => $"the contract refuses it with {refused.Reason}",
    };
}
