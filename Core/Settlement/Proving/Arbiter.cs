using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>A standby prover's verdict on proofs that a veto holds. Not thread-safe.</summary>
/// <remarks>
/// It stores nothing: the standby's verifier shows what this key has approved. Each verdict names a checkpoint that
/// the follower has executed or refuted, so a false endpoint gets no other one approved.
/// </remarks>
/// <param name="follower">Has this prover's verdicts.</param>
/// <param name="account">This prover on L1.</param>
/// <param name="options">The rollup.</param>
internal sealed class Arbiter(Follower follower, ProverAccount account, ProverOptions options)
{
    private L1Block? _freeAt;
    private Hash256 _checkedAt;
    private (Hash256 Statement, long Since)? _due;

    /// <summary>Approves the verdict that is due, and sends it once enough have. It looks once in a block.</summary>
    /// <param name="view">L1.</param>
    /// <param name="terms">The provers and the standby, of whom this prover is one.</param>
    /// <param name="isFirm">Whether the data up to a checkpoint has no mend that L1 can still lose.</param>
    /// <param name="sent">Gets what is sent.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task StepAsync(
        WatcherView view,
        ProvingTerms terms,
        Func<ulong, bool> isFirm,
        List<ProverTransaction> sent,
        CancellationToken token)
    {
        if (_checkedAt == view.Head.Hash || !SlowPoll.IsDue(_freeAt, view.Head))
        {
            return;
        }

        // A veto that is not lifted holds each new proof, so only a chain without any is polled slowly.
        ImmutableArray<StandingVeto> vetoes = await account.Reader.ReadVetoesAsync(token).ConfigureAwait(false);
        (_checkedAt, _freeAt) = (view.Head.Hash, vetoes.IsEmpty ? view.Head : null);
        StandingVeto[] lasting = [.. vetoes.Where(veto => terms.MayVeto(veto.Prover))];
        if (!vetoes.IsEmpty && await FindVerdictAsync(view, lasting, token).ConfigureAwait(false) is { } verdict
            && isFirm(verdict.Number))
        {
            await GiveAsync(verdict, terms.Standby!, sent, token).ConfigureAwait(false);
        }
    }

    private async Task<Verdict?> FindVerdictAsync(WatcherView view, StandingVeto[] lasting, CancellationToken token)
    {
        ulong held = await account.Reader.ReadLastUnheldAsync(token).ConfigureAwait(false) + 1;
        ulong next = follower.Tip.Posted.Number + 1;
        ulong proven = view.State.Proven.Number;
        if (held > proven || next < held || held <= follower.Origin)
        {
            return null;
        }

        ulong executed = next > proven
            ? proven
            : (await account.Reader.ReadProofAsync(next, token).ConfigureAwait(false)).From - 1;
        if (executed >= held)
        {
            // Against two vetoes of present provers the verdict would change nothing.
            return lasting.Count(veto => veto.From <= held) <= 1 && follower.FindFollowed(executed) is { } last
                ? new(executed, IsTrue: true, StatementOf("uphold"u8, executed, last))
                : null;
        }

        // Wrong blobs can be mended, so only a wrong execution takes the proof back.
        return follower.Halt is { Cause: HaltCause.Refuted, IsUnreadable: false, IsInvalid: false, Checkpoint: var bad }
            && follower.FindEntryOf(bad) is { } entry
            ? new(bad.Number, IsTrue: false, StatementOf("refute"u8, bad.Number, entry))
            : null;
    }

    private async Task GiveAsync(
        Verdict verdict, StandbyProvers standby, List<ProverTransaction> sent, CancellationToken token)
    {
        // Another process with this key gets time to act first.
        _due = _due?.Statement == verdict.Statement ? _due : (verdict.Statement, account.Time.GetTimestamp());
        if (account.Time.GetElapsedTime(_due.Value.Since) < account.Delay)
        {
            return;
        }

        ProvingTerms terms = new(standby.Verifier, standby.Provers, standby.Threshold, 0, 0);
        ImmutableHashSet<int> places = await ReadApprovalsAsync().ConfigureAwait(false);
        if (!places.Contains(standby.Provers.IndexOf(account.Sender.Address)))
        {
            await SendAsync(ProverAction.Verdict, standby.Verifier, AttestedVerifierAbi.Approve(verdict.Statement))
                .ConfigureAwait(false);
            places = await ReadApprovalsAsync().ConfigureAwait(false);
        }

        // See judgeProof in contracts/src/ProofModule.sol.
        if (standby.Set.IsEnough(places) || (verdict.IsTrue && standby.IsTakenOver && standby.Set.IsBlocking(places)))
        {
            Bytes call = RollupAbi.JudgeProof(verdict.Number, verdict.IsTrue, proof: default);
            await SendAsync(ProverAction.Judgement, options.Rollup, call).ConfigureAwait(false);
        }

        Task<ImmutableHashSet<int>> ReadApprovalsAsync() =>
            account.Reader.ReadApprovalsAsync(terms, verdict.Statement, token);

        async Task SendAsync(ProverAction action, Address to, Bytes data)
        {
            SenderOutcome outcome = await account.Sender.SendAsync(new(to, data), token).ConfigureAwait(false);

            // A revert in the simulation means that another prover has sent it.
            if (outcome is not SenderOutcome.NotSent { RevertData: not null })
            {
                sent.Add(new ProverTransaction(action, verdict.Number, outcome));
            }
        }
    }

    private Hash256 StatementOf(ReadOnlySpan<byte> kind, ulong number, PostedCheckpoint entry) =>
        DropStatement.HashOf(kind, options.ChainId, options.Rollup, number, entry.Record);

    /// <param name="Number">The last checkpoint of a true proof, or a false checkpoint.</param>
    /// <param name="IsTrue">Which of the two.</param>
    /// <param name="Statement">What the standby's provers approve.</param>
    private sealed record Verdict(ulong Number, bool IsTrue, Hash256 Statement);
}
