using Cloud.Duties.Alarms;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Raises alarms for what derivation from L1 and the prover find. Not thread-safe.</summary>
internal sealed class ProvingAlarms(AlarmRegistry alarms)
{
    // A proof is refused once when another prover was faster, or when our view of L1 is a block behind.
    private const int FailingL1Blocks = 3;

    private readonly Streak _failing = new();
    private readonly Streak _unverified = new();
    private (AlarmKind Kind, ulong Number)? _unfollowed;

    /// <summary>Takes a step of the prover.</summary>
    /// <param name="step">The step.</param>
    /// <param name="l1Block">Height of L1's newest block.</param>
    /// <param name="newestCheckpoint">Number of the contract's newest checkpoint; null while history is read.</param>
    public void Observe(ProverStep step, ulong l1Block, ulong? newestCheckpoint)
    {
        foreach (FollowerEvent found in step.Events)
        {
            Observe(found);
        }

        if (newestCheckpoint < _unfollowed?.Number)
        {
            // The contract has dropped it.
            ClearUnfollowed();
        }

        // A step without a fresh look at the proof, as while L1 is down, does not end the alarm.
        if (step.Problem is null && newestCheckpoint is not null)
        {
            bool lasts = _unverified.Observe(l1Block, step.Warning is not null) >= FailingL1Blocks;
            alarms.Update(NodeAlarms.ProofUnverified, lasts ? step.Warning : null);
        }

        // A confirmation that the contract rejects was sent by another prover first.
        ProverTransaction? failed = step.Sent.FirstOrDefault(static sent => !sent.IsMined && (sent.Action, sent.Outcome)
            is not (ProverAction.Confirmation, SenderOutcome.NotSent { RevertData: not null }));
        string? fault = step.Problem ?? step.Submitted switch
        {
            SenderOutcome.NotSent unsent => unsent.Message,
            SenderOutcome.NotMined slow => slow.Explain($"Transaction {slow.Hash} was not mined in time", "."),
            SenderOutcome.Reverted reverted => $"Transaction {reverted.Receipt.TransactionHash} reverted.",
            _ => step.Events.OfType<FollowerEvent.Waiting>()
                .FirstOrDefault(static waiting => waiting.Cause != HaltCause.DataMissing)?.Message,
        };
        string? cause = fault is null ? failed?.ToString()
            : step.Statement is { } due ? Invariant($"The proof up to checkpoint {due.To} does not reach L1: {fault}")
            : $"The prover fails: {fault}";
        alarms.Update(
            NodeAlarms.ProverFailing, _failing.Observe(l1Block, cause is not null) >= FailingL1Blocks ? cause : null);
    }

    /// <summary>Takes the proven checkpoint that gets no output; null for none. Any thread may call it.</summary>
    public void ObserveOutput(ulong? missed) => alarms.Update(
        NodeAlarms.L1DutiesFailed,
        missed is null
            ? null
            : Invariant($"The withdrawals up to checkpoint {missed} may wait, because the node cannot prove its ")
                + "state to the portal: over 250,000 accounts have changed since, or the history no longer has it.",
        "missed-output",
        "The output of a later proof has these withdrawals too. If this recurs, the proofs are too far behind the "
            + "chain: check the provers, and lower Silo:MaxPostDelay.");

    private void Observe(FollowerEvent found)
    {
        switch (found)
        {
            case FollowerEvent.Diverged { Cause: HaltCause.Refuted } refuted:
                Raise(
                    NodeAlarms.StateDiverged,
                    refuted.Number,
                    Invariant($"Executing chunk {refuted.Chunk} of checkpoint {refuted.Number} from L1 ")
                        + $"gives a different result than the committee signed: {refuted.Reason}.");
                break;
            case FollowerEvent.Diverged stuck:
                Raise(
                    NodeAlarms.StateDiverged,
                    stuck.Number,
                    Invariant($"This node cannot execute checkpoint {stuck.Number}: {stuck.Reason}."),
                    "That says nothing about the committee. If the node does not repair itself, check its CPU and "
                        + "disk, move the folders replica and watcher away, and restart.");
                break;
            case FollowerEvent.Unreadable unreadable:
                Raise(
                    NodeAlarms.CheckpointUnreadable,
                    unreadable.Number,
                    Invariant($"The blobs of checkpoint {unreadable.Number} lack its data: {unreadable.Reason}."));
                break;
            case FollowerEvent.Followed followed when followed.Checkpoint.Posted.Number >= _unfollowed?.Number:
                ClearUnfollowed();
                break;
            default:
                break;
        }
    }

    private void Raise(AlarmKind kind, ulong number, string cause, string? remedy = null)
    {
        // Derivation stops at the first bad checkpoint, so a second one has replaced the first.
        ClearUnfollowed();
        _unfollowed = (kind, number);
        alarms.Raise(kind, cause, remedy: remedy);
    }

    private void ClearUnfollowed()
    {
        if (_unfollowed is { } unfollowed)
        {
            alarms.Clear(unfollowed.Kind);
            _unfollowed = null;
        }
    }
}
