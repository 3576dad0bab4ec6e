using Cloud.L1.Bindings;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Objects to a pending checkpoint at which a prover's follower has stopped. Not thread-safe.</summary>
/// <remarks>
/// It stores nothing: the verifier shows whether this prover has objected. An objection binds it to
/// nothing, so it endorses the checkpoint if a mend comes.
/// </remarks>
/// <param name="account">This prover on L1.</param>
/// <param name="options">The rollup.</param>
internal sealed class Objector(ProverAccount account, ProverOptions options)
{
    /// <summary>Slots from its posting in which a wrong body is usually mended.</summary>
    internal const ulong MendSlots = 8;

    private (PostedCheckpoint Checkpoint, ulong Since)? _halted;
    private (Hash256 Statement, long Since)? _due;
    private Hash256 _checkedAt;

    /// <summary>Whether a halt is of a kind that a prover objects to, now or later.</summary>
    public static bool Concerns(FollowerHalt halt) =>
        halt is { Cause: HaltCause.Refuted, IsInvalid: false } or { Cause: HaltCause.DataMissing };

    /// <summary>Approves the drop of the checkpoint if that is due. It looks once in each block of L1.</summary>
    /// <param name="halt">A pending checkpoint that <see cref="Concerns"/> it.</param>
    /// <param name="view">L1.</param>
    /// <param name="terms">The provers. It objects at each verifier that would take its endorsement.</param>
    /// <param name="sent">Gets the objection.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task StepAsync(
        FollowerHalt halt,
        WatcherView view,
        ProvingTerms terms,
        List<ProverTransaction> sent,
        CancellationToken cancellationToken)
    {
        if (_halted?.Checkpoint != halt.Checkpoint)
        {
            _halted = (halt.Checkpoint, view.Head.Timestamp);
        }

        // What L1 has in that place by now may be a checkpoint that this prover has not read.
        ulong number = halt.Checkpoint.Number;
        if (_checkedAt == view.Head.Hash || view.Head.Timestamp < DueAt(halt, _halted.Value.Since, terms)
            || view.State.At(number)?.Record != halt.Checkpoint.Record
            || DropStatement.Of(options.ChainId, options.Rollup, view.State, number) is not { } drop
            || IsDelayed(drop))
        {
            return;
        }

        foreach (ProvingTerms open in terms.OpenTo(account.Sender.Address))
        {
            if ((await account.Reader.ReadApprovalsAsync(open, drop.Hash, cancellationToken).ConfigureAwait(false))
                .Contains(open.Provers.IndexOf(account.Sender.Address)))
            {
                continue;
            }

            SenderOutcome outcome = await account.Sender
                .SendAsync(new L1Request(open.Verifier, AttestedVerifierAbi.Approve(drop.Hash)), cancellationToken)
                .ConfigureAwait(false);
            sent.Add(new ProverTransaction(ProverAction.Objection, drop.Number, outcome));
            if (!sent[^1].IsMined)
            {
                return;
            }
        }

        _checkedAt = view.Head.Hash;
    }

    /// <summary>In Unix seconds. Nothing mends a wrong execution.</summary>
    private ulong DueAt(FollowerHalt halt, ulong haltedAt, ProvingTerms terms) => halt switch
    {
        { Cause: HaltCause.DataMissing } => VetoRule.LostAt(halt.Checkpoint.Timestamp, haltedAt, terms.ChallengePeriod),
        { IsUnreadable: true } => halt.Checkpoint.Timestamp + (MendSlots * options.Clock.SlotDuration),
        _ => 0,
    };

    /// <summary>Whether another process with this key gets time to act first.</summary>
    private bool IsDelayed(DropStatement drop)
    {
        if (_due?.Statement != drop.Hash)
        {
            _due = (drop.Hash, account.Time.GetTimestamp());
        }

        return account.Time.GetElapsedTime(_due.Value.Since) < account.Delay;
    }
}
