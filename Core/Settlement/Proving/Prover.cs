using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>An attested prover: it has every epoch on L1 executed besides its builder, and signs its end. Where enough provers have signed, it proves the epoch on L1. Not safe for several threads.</summary>
/// <remarks>
/// Provers find each other's endorsements on L1, or in a store that all of them can reach. Where the contract
/// allows it, a prover also vetoes a proof that it refutes, and objects to a checkpoint that it cannot prove. As a
/// standby prover it decides a veto, and proves once proofs have stopped.
/// </remarks>
public sealed class Prover
{
    private readonly Follower _follower;
    private readonly IL1Signer _key;
    private readonly IBlobStore? _shares;
    private readonly L1Sender? _sender;
    private readonly ProverOptions _options;
    private readonly ProverAccount? _account;
    private readonly Hold? _hold;
    private readonly Challenger? _challenger;
    private readonly Confirmer? _confirmer;
    private readonly Objector? _objector;
    private readonly Arbiter? _arbiter;
    private readonly OriginTrust? _origin;

    // For the verifier and for the standby, which can both have this key.
    private Endorsement[] _endorsements = [];
    private L1Block? _termsAt;

    // Any proof can be a take-over, which a standby prover would otherwise learn of only with the next epoch.
    private ulong _provenAtTerms;

    /// <summary>Makes a prover.</summary>
    /// <param name="follower">Its own follower.</param>
    /// <param name="key">Its key. Without an account it must be one of the verifier's.</param>
    /// <param name="shares">Where provers put their signatures; null for nowhere.</param>
    /// <param name="sender">Who pays for proofs; null to submit only what the account has approved on L1.</param>
    /// <param name="options">The rollup and its verifier.</param>
    /// <param name="account">
    /// The key on L1, where the contract has vetoes. With it the verifier is the one that L1 names at the time.
    /// </param>
    public Prover(
        Follower follower,
        IL1Signer key,
        IBlobStore? shares,
        L1Sender? sender,
        ProverOptions options,
        ProverAccount? account = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(options);
        if (account is null && !options.Provers.Contains(key.Address))
        {
            throw new ArgumentException($"The verifier {options.Verifier} does not know the prover {key.Address}. Use the key of a registered prover.", nameof(key));
        }

        _follower = follower;
        _key = key;
        _shares = shares;
        _sender = sender;
        _options = options;
        _account = account;
        Terms = new ProvingTerms(options.Verifier, options.Provers, options.Threshold, 0, 0)
        {
            Contract = options.Contract,
        };
        if (account is not null)
        {
            _hold = account.Folder is { } folder ? new Hold(account, options.Rollup, folder) : null;
            _challenger = new Challenger(account, options.Rollup, _hold);
            _confirmer = new Confirmer(follower, account, sender ?? account.Sender, options, Endorse);
            _objector = new Objector(account, options);
            _arbiter = new Arbiter(follower, account, options);
            _origin = new OriginTrust(account);
        }
    }

    /// <summary>Its follower.</summary>
    public Follower Follower => _follower;

    /// <summary>The provers, as it has read them last.</summary>
    public ProvingTerms Terms { get; private set; }

    private bool IsRegistered => Terms.MayEndorse(_key.Address);

    /// <summary>Follows L1, vetoes what is false, signs what is complete, and submits it when enough have.</summary>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What was done.</returns>
    public async Task<ProverStep> StepAsync(CancellationToken cancellationToken = default)
    {
        ProverStep step = new(await _follower.StepAsync(cancellationToken).ConfigureAwait(false), null, 0, null, null);
        if (_follower.View is not { } view)
        {
            return step;
        }

        ulong proven = view.State.Proven.Number;
        FollowerHalt? disputed = _follower.Halt?.Checkpoint.Number <= proven ? _follower.Halt : null;
        FollowerHalt? unprovable = disputed is null && _follower is { Progress.L1Behind: 0, Halt: { } halt }
            && Objector.Concerns(halt) ? halt : null;
        bool mayEndorse = disputed is null && _follower.Progress.IsCaughtUp && _follower.IsTipExecuted;
        bool mayProve = mayEndorse
            || (disputed is null && _follower is { Progress.L1Behind: 0, IsTipExecuted: true, Halt: not null });
        EpochStatement? statement = mayProve ? FindStatement(view) : null;
        List<ProverTransaction> sent = [];
        try
        {
            bool hasWork = disputed is not null || statement is not null || unprovable is not null
                || (IsRegistered ? _confirmer?.HasWork(view) == true : proven != _provenAtTerms);
            uint? window = Terms.ProofWindow;
            await RefreshTermsAsync(view, hasWork, cancellationToken).ConfigureAwait(false);
            statement = mayProve && Terms.ProofWindow != window ? FindStatement(view) : statement;
            if (disputed is not null && Terms.MayVeto(_key.Address) && _challenger is not null)
            {
                step = step with
                {
                    Warning = await _challenger.StepAsync(disputed, view, Terms, sent, cancellationToken)
                        .ConfigureAwait(false),
                };
            }

            // A sole prover has made its origin's proof itself, but a former one has not.
            bool judges = Terms is { Contract.JudgesVetoes: true, Standby.Set: var reserve }
                && reserve.First.Contains(_key.Address);
            bool hasPeers = IsRegistered ? Terms.Provers.Length > 1 : Terms.MayVeto(_key.Address);
            if ((judges || (disputed is null && hasPeers)) && _origin is not null
                && await _origin.FindDoubtAsync(_follower.Origin, view.Head.Timestamp, cancellationToken)
                    .ConfigureAwait(false) is { } doubt)
            {
                return step with { Warning = step.Warning ?? doubt };
            }

            if (judges && _arbiter is not null && _follower.IsTipExecuted)
            {
                await _arbiter.StepAsync(view, Terms, to => !AwaitsMend(to, view), sent, cancellationToken)
                    .ConfigureAwait(false);
            }

            if (unprovable is not null && Terms.Contract.HasRemedies && _objector is not null)
            {
                await _objector.StepAsync(unprovable, view, Terms, sent, cancellationToken).ConfigureAwait(false);
            }

            if (mayEndorse && _hold is not null && Terms.Contract.HasRemedies && !AwaitsMend(proven, view))
            {
                await _hold.LiftAsync(view, _follower, sent, cancellationToken).ConfigureAwait(false);
            }

            statement = await CoverOverdueAsync(statement, view, cancellationToken).ConfigureAwait(false);
            if (statement is not null && !AwaitsMend(statement.To, view))
            {
                ProvingTerms[] verifiers = [.. Terms.OpenTo(_key.Address)];
                _endorsements = Array.ConvertAll(
                    verifiers,
                    terms => Array.Find(_endorsements, one => one.IsOf(statement, terms)) ?? Endorse(statement, terms));
                for (int i = 0; i < verifiers.Length && step.Submitted is null; i++)
                {
                    step = step with { Statement = statement };
                    step = await ProveAsync(step, _endorsements[i], verifiers[i], view, sent, cancellationToken)
                        .ConfigureAwait(false);
                }
            }

            if (mayEndorse && IsRegistered && _confirmer is not null && !AwaitsMend(proven, view))
            {
                await _confirmer.StepAsync(view, Terms, sent, cancellationToken).ConfigureAwait(false);
            }

            // Last, so that a full disk stops no proof.
            if (mayEndorse && _follower.Origin < proven && proven <= _follower.Tip.Posted.Number
                && !AwaitsMend(proven, view))
            {
                _origin?.Record(view.State.Proven);
            }
        }
        catch (IOException exception)
        {
            step = step with { Problem = $"{PublicCause.Of(exception)}." };
        }

        return step with { Sent = [.. sent] };
    }

    /// <summary>An endorsement outlasts a reorganisation, which could take the only copy of the data away.</summary>
    private bool AwaitsMend(ulong to, WatcherView view) => _follower.Chain.Any(one => one.Posted.Number <= to
        && one.MendedIn > view.FinalizedNumber && one.MendedIn + L1Depth.Settled > view.Head.Number);

    /// <summary>The proof window sets the range, so all provers must take the one that L1 has now.</summary>
    private EpochStatement? FindStatement(WatcherView view, OverdueMessages? overdue = null)
    {
        EpochStatement? found = EpochStatement.Of(
            _options.ChainId,
            _options.Rollup,
            _follower.Chain,
            view.State.Proven.Number,
            _options.Clock with { ProofWindow = Terms.ProofWindow ?? _options.Clock.ProofWindow },
            view.Head.Timestamp,
            overdue);

        // A checkpoint that waits for its data may belong to the range of the last posting below it, but to no other.
        FollowedCheckpoint? last = _follower.Chain.LastOrDefault(static one => !one.Posted.Record.IsInsideBatch);
        return _follower.Progress.IsCaughtUp || found?.To < last?.Posted.Number ? found : null;
    }

    /// <summary>The close delay outlasts the proof window, so L1 is asked only about a message that is older.</summary>
    private async Task<EpochStatement?> CoverOverdueAsync(
        EpochStatement? usual, WatcherView view, CancellationToken token)
    {
        RollupClock clock = _options.Clock;
        ulong window = (ulong)clock.ProofWindow * clock.EpochSlots * clock.SlotDuration;
        if (usual is null || _account is null || !OverdueMessages.Of(view, clock, window, 0).AreLeftBy(usual.Last))
        {
            return usual;
        }

        (ulong delay, ulong revokedAt) = await _account.Reader.ReadCloseDelayAsync(token).ConfigureAwait(false);

        // The contract is more lenient for some hours, and a proof in those puts the chain's closing off.
        return FindStatement(view, OverdueMessages.Of(view, clock, delay, revokedAt)) ?? usual;
    }

    /// <summary>A prover reads them before it acts. A key that no verifier knows uses the slow poll.</summary>
    private async Task RefreshTermsAsync(WatcherView view, bool hasWork, CancellationToken cancellationToken)
    {
        L1Block head = view.Head;
        bool isDue = _termsAt is not null && (IsRegistered || Terms.IsInStandby(_key.Address))
            ? hasWork && _termsAt.Hash != head.Hash
            : SlowPoll.IsDue(_termsAt, head);
        if (_account is not null && isDue)
        {
            Terms = await _account.Reader.ReadTermsAsync(cancellationToken).ConfigureAwait(false);
            (_termsAt, _provenAtTerms) = (head, view.State.Proven.Number);
        }
    }

    private Endorsement Endorse(EpochStatement statement, ProvingTerms terms) =>
        new(statement, terms, _options.ChainId, _key, _shares, _account);

    private async Task<ProverStep> ProveAsync(
        ProverStep step,
        Endorsement endorsement,
        ProvingTerms terms,
        WatcherView view,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        EpochStatement statement = step.Statement!;
        await endorsement.RefreshAsync(view.Head.Hash, cancellationToken).ConfigureAwait(false);
        if (endorsement.NeedsApproval)
        {
            sent.Add(await endorsement.ApproveAsync(cancellationToken).ConfigureAwait(false));
        }

        step = step with { Shares = endorsement.Count };
        L1Sender? payer = _sender ?? (endorsement.IsApproved ? _account!.Sender : null);
        if (payer is null || !endorsement.IsEnough
            || !endorsement.IsTurn(_options.Clock.EpochOf(statement.Last.Slot)))
        {
            return step;
        }

        Bytes data = await CallOfAsync(statement, endorsement.Proof, view, cancellationToken).ConfigureAwait(false);
        return step with
        {
            Submitted = await payer.SendAsync(new L1Request(_options.Rollup, data), cancellationToken)
                .ConfigureAwait(false),
        };
    }

    private Task<Bytes> CallOfAsync(EpochStatement statement, Bytes proof, WatcherView view, CancellationToken token) =>
        _options.Contract.SubmitProofAsync(
            statement.To,
            statement.Last,
            view.State.At(statement.To + 1)?.Record,
            proof,
            () => _follower.ReadCertificateAsync(statement.To, _options.Clock.EpochOf(statement.Last.Slot), token));
}
