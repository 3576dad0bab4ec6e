using System.Text;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>A veto that a prover has cast only because it could not check a proof in time. Not thread-safe.</summary>
/// <remarks>
/// L1 does not say why a veto was cast, and one by hand may be against a bug that this program shares. So a file names
/// the hold's transactions before they are sent, and any other veto stays.
/// </remarks>
/// <param name="account">This prover on L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="folder">Has the file.</param>
internal sealed class Hold(ProverAccount account, Address rollup, string folder)
{
    // Each higher bid is another transaction, and any of them can be the one that is mined.
    private const int KeptBids = 256;

    private readonly string _file = Path.Combine(folder, "hold");
    private L1Block? _checkedAt;

    private string[] Lines =>
        File.Exists(_file) ? DurableFile.Read(_file).Split('\n', StringSplitOptions.RemoveEmptyEntries) : [];

    /// <summary>Records a veto that is signed and not sent yet.</summary>
    /// <param name="from">The first checkpoint of its proof.</param>
    /// <param name="transaction">Its hash.</param>
    public void Mark(ulong from, Hash256 transaction)
    {
        IEnumerable<string> lines = Lines.Union([$"{StartOf(from)}{transaction}"]).TakeLast(KeptBids);
        DurableFile.Write(_file, Encoding.ASCII.GetBytes(string.Concat(lines.Select(static line => $"{line}\n"))));
    }

    /// <summary>Lets the veto stay, since the prover has a verdict by now.</summary>
    public void Forget() => File.Delete(_file);

    /// <summary>The key's veto if it is the hold; null otherwise.</summary>
    public async Task<StandingVeto?> FindAsync(CancellationToken token)
    {
        if (!File.Exists(_file) || await account.FindVetoAsync(token).ConfigureAwait(false) is not { } veto)
        {
            return null;
        }

        string start = StartOf(veto.From);
        foreach (string line in Lines.Where(line => line.StartsWith(start, StringComparison.Ordinal)).Reverse())
        {
            if (Hash256.TryParse(line[start.Length..].Trim(), null, out Hash256 transaction)
                && await FindTimeAsync(transaction, token).ConfigureAwait(false) == veto.CastAt)
            {
                return veto;
            }
        }

        return null;
    }

    /// <summary>Lifts the hold once the prover has executed every checkpoint whose payouts it stops.</summary>
    /// <param name="view">L1.</param>
    /// <param name="follower">Has caught up with that view.</param>
    /// <param name="sent">Gets the lift, or why it is not sent.</param>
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
        L1Request lift = new(rollup, RollupAbi.LiftVetoAt(proven.Record.Hash()));
        _checkedAt = view.Head;
        if (await FindAsync(token).ConfigureAwait(false) is not { } hold || hold.From <= follower.Origin)
        {
            return;
        }

        // A veto by hand that is still in the mempool would be mined first, and lifted too.
        if (await account.Sender.SettleBeforeAsync(lift, token).ConfigureAwait(false) is { } refusal)
        {
            sent.Add(new ProverTransaction(ProverAction.Lift, proven.Number, refusal));
        }
        else if (await FindAsync(token).ConfigureAwait(false) == hold)
        {
            SenderOutcome outcome = await account.Sender.SendAsync(lift, token).ConfigureAwait(false);
            sent.Add(new ProverTransaction(ProverAction.Lift, proven.Number, outcome));
        }
    }

    private static string StartOf(ulong from) => Invariant($"{from} ");

    /// <summary>The timestamp of the L1 block in which a transaction has succeeded; null for none.</summary>
    private async Task<ulong?> FindTimeAsync(Hash256 transaction, CancellationToken token)
    {
        IL1Client client = account.Sender.Client;
        return await client.GetReceiptAsync(transaction, token).ConfigureAwait(false)
            is { Succeeded: true } receipt
            ? (await client.GetBlockAsync(BlockTag.Of(receipt.BlockNumber), token).ConfigureAwait(false))?.Timestamp
            : null;
    }
}
