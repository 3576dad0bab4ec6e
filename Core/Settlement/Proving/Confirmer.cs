using Cloud.L1.Bindings;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Endorses proofs that L1 accepted without this prover, and confirms them once all provers have.</summary>
/// <remarks>
/// Each proof is handled once, the newest first, so a prover that stays away causes no polling here. The prover that
/// endorses last confirms. Not thread-safe.
/// </remarks>
/// <param name="follower">Has verified every proven checkpoint.</param>
/// <param name="account">This prover on L1.</param>
/// <param name="payer">Pays for confirmations.</param>
/// <param name="options">The rollup.</param>
/// <param name="endorse">Begins the endorsement of a statement.</param>
internal sealed class Confirmer(
    Follower follower,
    ProverAccount account,
    L1Sender payer,
    ProverOptions options,
    Func<EpochStatement, ProvingTerms, Endorsement> endorse)
{
    // Proofs in one step. Each can take two transactions, and the node's other duties wait for them.
    private const int MaxPerStep = 4;

    // Checkpoints whose proofs are not handled yet, the newest on top.
    private readonly Stack<(ulong After, ulong To)> _due = [];
    private ulong _newest;
    private Address _verifier;
    private Endorsement? _endorsement;

    /// <summary>Whether a step has anything to look at.</summary>
    public bool HasWork(WatcherView view) => _due.Count > 0 || view.State.Proven.Number != _newest;

    /// <summary>Handles the next proofs.</summary>
    /// <param name="view">L1.</param>
    /// <param name="terms">The provers, of whom this is one.</param>
    /// <param name="sent">Gets what is sent.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task StepAsync(
        WatcherView view, ProvingTerms terms, List<ProverTransaction> sent, CancellationToken cancellationToken)
    {
        ulong proven = view.State.Proven.Number;
        if (terms.Standby is { IsTakenOver: true })
        {
            // The contract confirms nothing until governance has answered. Then all proofs are looked at again.
            _due.Clear();
            (_verifier, _newest) = (default, proven);
            return;
        }

        if (terms.Verifier != _verifier || proven < _newest)
        {
            _due.Clear();
            (_verifier, _newest) = (terms.Verifier, 0);
        }

        if (proven > _newest && terms.Provers.Length > 1)
        {
            _due.Push((_newest, proven));
        }

        _newest = proven;
        for (int i = 0; i < MaxPerStep && _due.TryPeek(out (ulong After, ulong To) range); i++)
        {
            if (follower.FindFollowed(range.To) is not { } last || IsTooOld(last, view, terms))
            {
                _due.Clear();
                return;
            }

            // An endpoint that lags behind the view does not know the proof yet.
            if (await account.Reader.FindProofAsync(range.To, cancellationToken).ConfigureAwait(false) is not { } proof
                || !await TryFinishAsync(proof, view, terms, sent, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            _due.Pop();
            if (proof.From > range.After + 1)
            {
                _due.Push((range.After, proof.From - 1));
            }
        }
    }

    /// <summary>Whether even a proof at the end of the proof window would be past its challenge period.</summary>
    private bool IsTooOld(PostedCheckpoint last, WatcherView view, ProvingTerms terms)
    {
        ulong closed = options.Clock.EpochOf(last.Record.Slot) + (terms.ProofWindow ?? options.Clock.ProofWindow) + 1;
        return options.Clock.StartOf(closed * options.Clock.EpochSlots) + terms.ChallengePeriod < view.Head.Timestamp;
    }

    private async Task<bool> TryFinishAsync(
        AcceptedProof proof,
        WatcherView view,
        ProvingTerms terms,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        // The statement is never taken from L1's answer: a false endpoint could get anything signed that way.
        if (proof.IsUnanimous || proof.PayableAt <= view.Head.Timestamp + terms.ShortChallengePeriod
            || EpochStatement.Between(options.ChainId, options.Rollup, proof.From - 1, proof.To, follower.FindFollowed)
                is not { } statement
            || statement.Hash != proof.Statement)
        {
            return true;
        }

        Endorsement endorsement = _endorsement =
            _endorsement?.IsOf(statement, terms) == true ? _endorsement : endorse(statement, terms);
        if (endorsement.IsDelayed)
        {
            return false;
        }

        await endorsement.RefreshAsync(view.Head.Hash, cancellationToken).ConfigureAwait(false);
        if (endorsement.Count < terms.Provers.Length && !endorsement.IsApproved)
        {
            sent.Add(await endorsement.ApproveAsync(cancellationToken).ConfigureAwait(false));
            if (!sent[^1].IsMined)
            {
                return false;
            }
        }

        if (endorsement.Count < terms.Provers.Length)
        {
            return true;
        }

        // A prover whose signature L1 lacks may be the only one that has it, so it waits for nobody.
        if (endorsement.IsApproved && !endorsement.IsTurn(options.Clock.EpochOf(statement.Last.Slot)))
        {
            return false;
        }

        L1Request request = new(options.Rollup, RollupAbi.ConfirmProof(proof.To, endorsement.Proof));
        SenderOutcome outcome = await payer.SendAsync(request, cancellationToken).ConfigureAwait(false);
        sent.Add(new ProverTransaction(ProverAction.Confirmation, proof.To, outcome));
        return outcome is SenderOutcome.Mined or SenderOutcome.NotSent { RevertData: not null };
    }
}
