using System.Text;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>A veto that a prover has cast only because it could not check a proof in time. Not thread-safe.</summary>
/// <remarks>
/// L1 does not say why a veto was cast, and one by hand may be against a bug that this program shares. So a file names
/// the hold, and any other veto stays. Losing the file therefore costs only a lift by hand.
/// </remarks>
/// <param name="account">This prover on L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="folder">Has the file.</param>
internal sealed class Hold(ProverAccount account, Address rollup, string folder)
{
    private readonly string _file = Path.Combine(folder, "hold");
    private L1Block? _checkedAt;

    // The first checkpoint of a hold that is mined and not in the file yet. An endpoint may show it late.
    private ulong? _cast;

    /// <summary>Makes the veto that this prover has just had mined the hold.</summary>
    /// <param name="from">The first checkpoint of its proof.</param>
    /// <param name="token">Ends the wait.</param>
    public Task MarkAsync(ulong from, CancellationToken token)
    {
        _cast = from;
        return FindAsync(token);
    }

    /// <summary>Lets the veto stay, since the prover has a verdict by now.</summary>
    public void Forget()
    {
        _cast = null;
        File.Delete(_file);
    }

    /// <summary>The key's veto if it is the hold; null otherwise.</summary>
    public async Task<StandingVeto?> FindAsync(CancellationToken token)
    {
        if ((_cast is null && !File.Exists(_file))
            || await account.FindVetoAsync(token).ConfigureAwait(false) is not { } veto)
        {
            return null;
        }

        string text = Invariant($"{rollup} {veto.Prover} {veto.From} {veto.CastAt}\n");
        if (veto.From == _cast)
        {
            DurableFile.Write(_file, Encoding.ASCII.GetBytes(text));
            _cast = null;
        }

        return File.Exists(_file) && DurableFile.Read(_file) == text ? veto : null;
    }

    /// <summary>Lifts the hold once the prover has executed every checkpoint whose payouts it stops.</summary>
    /// <param name="view">L1.</param>
    /// <param name="follower">Has caught up with that view.</param>
    /// <param name="sent">Gets the lift.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task LiftAsync(
        WatcherView view, Follower follower, List<ProverTransaction> sent, CancellationToken token)
    {
        PostedCheckpoint proven = view.State.Proven;
        if (!SlowPoll.IsDue(_checkedAt, view.Head) || follower.Tip.Posted.Number < proven.Number)
        {
            return;
        }

        // L1 rejects it once it has a proof that this view lacks, however long the lift has waited.
        L1Request lift = new(rollup, ProofCalls.LiftVetoAt(proven.Record.Hash()));
        _checkedAt = view.Head;

        // A veto by hand that is still in the mempool would be mined first, and lifted too.
        if (await FindAsync(token).ConfigureAwait(false) is { } hold && hold.From > follower.Origin
            && await account.Sender.SettleBeforeAsync(lift, token).ConfigureAwait(false) is null
            && await FindAsync(token).ConfigureAwait(false) == hold)
        {
            SenderOutcome outcome = await account.Sender.SendAsync(lift, token).ConfigureAwait(false);
            sent.Add(new ProverTransaction(ProverAction.Lift, proven.Number, outcome));
        }
    }
}
