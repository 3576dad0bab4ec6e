using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>An attested prover: it follows L1 and nothing else, executes every epoch again and signs its end. Where enough provers have signed, it proves the epoch on L1. Not safe for several threads.</summary>
/// <remarks>
/// Provers find each other's endorsements on L1, or in a store that all of them can reach. From contract version 3 on
/// a prover also vetoes a proof that it refutes.
/// </remarks>
public sealed class Prover
{
    private readonly Follower _follower;
    private readonly IL1Signer _key;
    private readonly IBlobStore? _shares;
    private readonly L1Sender? _sender;
    private readonly ProverOptions _options;
    private readonly ProverAccount? _account;
    private readonly Challenger? _challenger;
    private readonly Confirmer? _confirmer;
    private Endorsement? _endorsement;
    private L1Block? _termsAt;
    private bool _trustsOrigin;

    /// <summary>Makes a prover.</summary>
    /// <param name="follower">Its own follower.</param>
    /// <param name="key">Its key. Without an account it must be one of the verifier's.</param>
    /// <param name="shares">Where provers put their signatures; null for nowhere.</param>
    /// <param name="sender">Who pays for proofs; null to submit only what the account has approved on L1.</param>
    /// <param name="options">The rollup and its verifier.</param>
    /// <param name="account">
    /// The key on L1, from contract version 3 on. With it the verifier is the one that L1 names at the time.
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
        Terms = new ProvingTerms(options.Verifier, options.Provers, options.Threshold, 0, 0);
        if (account is not null)
        {
            _challenger = new Challenger(account, options.Rollup);
            _confirmer = new Confirmer(follower, account, sender ?? account.Sender, options, Endorse);
        }
    }

    /// <summary>Its follower.</summary>
    public Follower Follower => _follower;

    /// <summary>The provers, as it has read them last.</summary>
    public ProvingTerms Terms { get; private set; }

    private bool IsRegistered => Terms.Provers.Contains(_key.Address);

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
        bool mayEndorse = disputed is null && _follower.Progress.IsCaughtUp && _follower.IsTipExecuted;
        EpochStatement? statement = !mayEndorse ? null : EpochStatement.Of(
            _options.ChainId, _options.Rollup, _follower.Chain, proven, _options.Clock, view.Head.Timestamp);
        List<ProverTransaction> sent = [];
        try
        {
            bool hasWork = disputed is not null || statement is not null || _confirmer?.HasWork(view) == true;
            await RefreshTermsAsync(view.Head, hasWork, cancellationToken).ConfigureAwait(false);
            if (disputed is not null && IsRegistered && _challenger is not null)
            {
                step = step with
                {
                    Warning = await _challenger.StepAsync(disputed, view, Terms, sent, cancellationToken)
                        .ConfigureAwait(false),
                };
            }

            if (disputed is null && IsRegistered
                && await FindDoubtAsync(view, cancellationToken).ConfigureAwait(false) is { } doubt)
            {
                return step with { Warning = doubt };
            }

            if (statement is not null && IsRegistered)
            {
                step = step with { Statement = statement };
                step = await ProveAsync(step, statement, view, sent, cancellationToken).ConfigureAwait(false);
            }

            if (mayEndorse && IsRegistered && _confirmer is not null)
            {
                await _confirmer.StepAsync(view, Terms, sent, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (IOException exception)
        {
            step = step with { Problem = exception.Message };
        }

        return step with { Sent = [.. sent] };
    }

    /// <summary>A prover reads them before it acts. A key that is not registered uses the slow poll.</summary>
    private async Task RefreshTermsAsync(L1Block head, bool hasWork, CancellationToken cancellationToken)
    {
        bool isDue = _termsAt is not null && IsRegistered
            ? hasWork && _termsAt.Hash != head.Hash
            : SlowPoll.IsDue(_termsAt, head);
        if (_account is not null && isDue)
        {
            Terms = await _account.Reader.ReadTermsAsync(cancellationToken).ConfigureAwait(false);
            _termsAt = head;
        }
    }

    /// <summary>An endorsement on top of a false snapshot would cut that state's challenge period short.</summary>
    private async Task<string?> FindDoubtAsync(WatcherView view, CancellationToken cancellationToken)
    {
        ulong origin = _follower.Origin;
        _trustsOrigin = _trustsOrigin || origin == 0;
        if (_trustsOrigin || _account is null || Terms.Provers.Length < 2)
        {
            return null;
        }

        AcceptedProof? proof = await _account.Reader.FindProofAsync(origin, cancellationToken).ConfigureAwait(false);
        _trustsOrigin = proof is { IsVetoed: false } && (proof.IsUnanimous || proof.PayableAt <= view.Head.Timestamp);
        return _trustsOrigin ? null
            : $"This prover began with a snapshot of checkpoint {origin}, whose proof is vetoed or in its challenge "
                + "period. It cannot check that proof, and endorses nothing. Start it from an older snapshot.";
    }

    private Endorsement Endorse(EpochStatement statement, ProvingTerms terms) =>
        new(statement, terms, _options.ChainId, _key, _shares, _account);

    private async Task<ProverStep> ProveAsync(
        ProverStep step,
        EpochStatement statement,
        WatcherView view,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        Endorsement endorsement = _endorsement =
            _endorsement?.IsOf(statement, Terms) == true ? _endorsement : Endorse(statement, Terms);
        await endorsement.RefreshAsync(view.Head.Hash, cancellationToken).ConfigureAwait(false);
        if (endorsement.NeedsApproval)
        {
            sent.Add(await endorsement.ApproveAsync(cancellationToken).ConfigureAwait(false));
        }

        step = step with { Shares = endorsement.Count };
        L1Sender? payer = _sender ?? (endorsement.IsApproved ? _account!.Sender : null);
        if (payer is null || endorsement.Count < Terms.Threshold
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

    private async Task<Bytes> CallOfAsync(
        EpochStatement statement, Bytes proof, WatcherView view, CancellationToken cancellationToken)
    {
        CheckpointRecord? next = view.State.At(statement.To + 1)?.Record;
        if (_options.Version < 3)
        {
            return RollupCalls.SubmitProof(statement.To, statement.Last, next, proof.Span);
        }

        (Committee committee, BlobAttestations attestations) = await _follower
            .ReadCertificateAsync(statement.To, _options.Clock.EpochOf(statement.Last.Slot), cancellationToken)
            .ConfigureAwait(false);
        return RollupCalls.SubmitProof(statement.To, statement.Last, next, proof.Span, committee, attestations);
    }
}
