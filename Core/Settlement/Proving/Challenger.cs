using Cloud.Duties;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>Vetoes a proof of a checkpoint at which a prover's follower has stopped. Not thread-safe.</summary>
/// <remarks>It stores no verdict: after a restart the follower stops at the same checkpoint.</remarks>
/// <param name="account">This prover on L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="hold">Is told of a veto without a verdict; null if none is to be lifted.</param>
internal sealed class Challenger(ProverAccount account, Address rollup, Hold? hold)
{
    private (PostedCheckpoint Checkpoint, ulong Since)? _halted;
    private (Hash256 Head, HaltCause Cause, string? Warning)? _checked;

    /// <summary>Looks at the proof of a checkpoint that the prover cannot follow, once in each block of L1.</summary>
    /// <param name="halt">The checkpoint, which the view shows as proven.</param>
    /// <param name="view">L1.</param>
    /// <param name="terms">The provers, of whom this is one.</param>
    /// <param name="sent">Gets the veto.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What the operator must know.</returns>
    public async Task<string?> StepAsync(
        FollowerHalt halt,
        WatcherView view,
        ProvingTerms terms,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        if (_halted?.Checkpoint != halt.Checkpoint)
        {
            (_halted, _checked) = ((halt.Checkpoint, view.Head.Timestamp), null);
        }

        if (_checked is { } known && known.Head == view.Head.Hash && known.Cause == halt.Cause)
        {
            return known.Warning;
        }

        int before = sent.Count;
        string action = await ActAsync(halt, view, terms, sent, cancellationToken).ConfigureAwait(false);

        // After the veto, which must not depend on the disk.
        if (halt.Cause == HaltCause.Refuted)
        {
            hold?.Forget();
        }

        string finding = halt.Cause switch
        {
            HaltCause.Refuted => "which this prover refutes",
            HaltCause.DataMissing => "whose data this prover cannot get",
            _ => "which this prover cannot check",
        };
        string warning =
            Invariant($"A proof on L1 covers checkpoint {halt.Checkpoint.Number}, {finding}. {action} ")
            + $"Cause: {halt.Reason.TrimEnd('.')}.";

        // A veto that has failed is tried again without a new block.
        _checked = sent.Count > before && !sent[^1].IsMined ? null : (view.Head.Hash, halt.Cause, warning);
        return warning;
    }

    private static string Text(ulong time) => Invariant($"{DateTimeOffset.FromUnixTimeSeconds((long)time):u}");

    private async Task<string> ActAsync(
        FollowerHalt halt,
        WatcherView view,
        ProvingTerms terms,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        ulong now = view.Head.Timestamp;
        StandingVeto? own = await account.FindVetoAsync(cancellationToken).ConfigureAwait(false);

        // A key has one veto. If a hold moved another kind, its lift would end both.
        bool isHold = hold is not null && halt.Cause != HaltCause.Refuted
            && await hold.FindAsync(cancellationToken).ConfigureAwait(false) == own;
        AcceptedProof proof =
            await account.Reader.ReadProofAsync(halt.Checkpoint.Number, cancellationToken).ConfigureAwait(false);

        // A held proof takes a further veto at any time, and only two hold against the standby.
        bool isJoined = proof.IsVetoed && halt.Cause == HaltCause.Refuted && terms.Contract.JudgesVetoes;

        // All later states build on a false one. Missing data of an old checkpoint is only this prover's trouble.
        if (!isJoined && proof.PayableAt <= now && halt.Cause is HaltCause.Refuted or HaltCause.Obstructed)
        {
            proof = await FindOpenAsync(proof, view, cancellationToken).ConfigureAwait(false) ?? proof;
        }

        if (own is not null && (own.From <= proof.From || (!isJoined && proof.PayableAt <= now)))
        {
            return own.From <= proof.From && !proof.IsVetoed
                ? "The standby has found that proof true, so it pays unless a second prover vetoes."
                : Invariant($"Its veto stops payouts from checkpoint {own.From} on.");
        }

        if (!isJoined && !VetoRule.IsDue(halt.Cause, proof, terms.ChallengePeriod, _halted!.Value.Since, now))
        {
            return proof.PayableAt <= now ? "The challenge period is over."
                : VetoRule.IsPlanned(halt.Cause, proof)
                    ? $"If that stays so, it vetoes at {Text(VetoRule.LastMoment(proof, terms.ChallengePeriod))}."
                    : $"It does not veto; the challenge period ends at {Text(proof.PayableAt)}.";
        }

        Hash256 name = await ReadNameAsync(proof, view, cancellationToken).ConfigureAwait(false);
        string unmarked = "";
        L1Request request = new(rollup, terms.Contract.Veto(proof.From, name))
        {
            Signed = isHold ? Mark : null,
        };
        SenderOutcome outcome = await account.Sender.SendAsync(request, cancellationToken).ConfigureAwait(false);
        sent.Add(new ProverTransaction(ProverAction.Veto, proof.To, outcome));
        return sent[^1].IsMined
            ? Invariant($"Its veto stops payouts from checkpoint {proof.From} on.{unmarked}")
            : $"Its veto has failed, and must be on L1 before {Text(proof.PayableAt)}.";

        // A payout cannot be undone, so the veto goes out whatever the disk does.
        void Mark(Hash256 transaction)
        {
            try
            {
                hold!.Mark(proof.From, transaction);
            }
            catch (StorageException failure)
            {
                unmarked = $" It needs a lift by hand, since it cannot be recorded: {PublicCause.Of(failure)}.";
            }
        }
    }

    /// <summary>Bisects for the first later proof whose challenge period runs; null for none.</summary>
    private async Task<AcceptedProof?> FindOpenAsync(
        AcceptedProof over, WatcherView view, CancellationToken cancellationToken)
    {
        AcceptedProof? open = null;
        for ((ulong low, ulong high) = (over.To + 1, view.State.Proven.Number); low <= high;)
        {
            ulong middle = low + ((high - low) / 2);
            AcceptedProof proof = await account.Reader.ReadProofAsync(middle, cancellationToken).ConfigureAwait(false);
            if (proof.PayableAt > view.Head.Timestamp)
            {
                (open, high) = (proof, proof.From - 1);
            }
            else
            {
                low = proof.To + 1;
            }
        }

        return open;
    }

    /// <summary>The hash by which a veto names a proof. A newer block can have another chain's in its place.</summary>
    private async Task<Hash256> ReadNameAsync(AcceptedProof proof, WatcherView view, CancellationToken token)
    {
        // The view may lack the proof's checkpoints, but its proven one commits to them. So that is compared last.
        PostedCheckpoint proven = view.State.Proven;
        return await account.Reader.FindProofEndAsync(proof.From, token).ConfigureAwait(false) is { } name
            && await account.Reader.FindProofEndAsync(proven.Number, token).ConfigureAwait(false)
                == proven.Record.Hash()
                ? name
                : throw new IOException(
                    "L1 has other proofs than its events have shown. If that stays so, check the endpoint.");
    }
}
