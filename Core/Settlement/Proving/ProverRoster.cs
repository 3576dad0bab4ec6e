using System.Collections.Immutable;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Reads each prover's endorsements and balance from L1. One thread refreshes it, any may read it.</summary>
/// <param name="client">L1.</param>
/// <param name="l1ChainId">Its chain id.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="clock">The contract's time.</param>
internal sealed class ProverRoster(IL1Client client, ulong l1ChainId, Address rollup, RollupClock clock)
{
    private static readonly Hash256 Approved = AttestedVerifierAbi.StatementApprovedTopic;

    private readonly ProofReader _reader = new(client, rollup);
    private readonly List<L1Log> _approvals = [];
    private volatile ProverStanding[] _all = [];
    private ProvingStatus? _readFor;

    // Events below this L1 block are final, and are not read again.
    private ulong _readBefore;

    /// <summary>The provers in the verifier's order; none before L1 is read.</summary>
    internal IReadOnlyList<ProverStanding> All => _all;

    /// <summary>Reads L1, once for each status.</summary>
    /// <exception cref="IOException">L1 has not answered. The last picture stays.</exception>
    internal async Task RefreshAsync(WatcherView view, ProvingStatus status, CancellationToken token)
    {
        if (ReferenceEquals(status, _readFor))
        {
            return;
        }

        ProvingTerms terms = status.Terms;
        await ReadEventsAsync(view, terms, token).ConfigureAwait(false);
        IEnumerable<int> signers = status.Newest is { IsUnanimous: false } proof
            ? await _reader.ReadApprovalsAsync(terms, proof.Statement, token).ConfigureAwait(false)
            : Enumerable.Range(0, terms.Provers.Length);
        EpochStatement[] proofs = _approvals.Count == 0 ? [] : [.. NextProofs(view.State)];
        DropStatement[] drops = _approvals.Count == 0 ? [] : [.. DropStatement.AllOf(l1ChainId, rollup, view.State)];
        List<ProverStanding> all = [];
        foreach ((int place, Address prover) in terms.Provers.Index())
        {
            HashSet<Hash256> own = [.. _approvals.Where(log => ContractWord.ToAddress(log.Topics[2]) == prover)
                .Select(static log => log.Topics[1])];
            ulong endorsed = proofs.LastOrDefault(next => own.Contains(next.Hash))?.To
                ?? (signers.Contains(place) ? status.Newest?.To : Known(prover)?.Endorsed) ?? 0;
            all.Add(new(
                prover,
                terms.Set.IsSecond(place),
                await client.GetBalanceAsync(prover, BlockTag.Latest, token).ConfigureAwait(false),
                endorsed,
                drops.FirstOrDefault(drop => drop.Number > endorsed && own.Contains(drop.Hash))?.Number));
        }

        // A prover leaves out an accepted proof whose challenge period it cannot shorten.
        ulong now = view.Head.Timestamp;
        ulong due = all.Select(static one => one.Endorsed).DefaultIfEmpty().Max();
        bool isOver = due <= status.Newest?.To && status.Newest.PayableAt <= now + terms.ShortChallengePeriod;
        _all = [.. all.Select(one => one.After(Known(one.Address), isOver ? 0 : due, now))];
        _readFor = status;
    }

    private ProverStanding? Known(Address prover) => Array.Find(_all, one => one.Address == prover);

    /// <summary>Keeps the approvals since the posting of the oldest unproven checkpoint.</summary>
    private async Task ReadEventsAsync(WatcherView view, ProvingTerms terms, CancellationToken token)
    {
        ulong oldest = view.State.At(view.State.Proven.Number + 1)?.Block.Number ?? ulong.MaxValue;
        ulong from = Math.Max(oldest, _readFor?.Terms.Verifier == terms.Verifier ? _readBefore : 0);

        // A sole prover approves nothing.
        ImmutableArray<L1Log> logs = terms.Provers.Length < 2 || from > view.Head.Number ? []
            : await client.GetLogsAsync(new(terms.Verifier, from, view.Head.Number), token).ConfigureAwait(false);
        _approvals.RemoveAll(log => log.BlockNumber < oldest || log.BlockNumber >= from);
        _approvals.AddRange(logs.Where(static log => log.Topics is [var topic, _, _] && topic == Approved));
        _readBefore = view.FirmNumber;
    }

    /// <summary>The statements that <see cref="ProofRange"/> can lead to, shortest first.</summary>
    private IEnumerable<EpochStatement> NextProofs(RollupState state)
    {
        ulong proven = state.Proven.Number;
        ulong first = clock.EpochOf(state.At(proven + 1)!.Record.Slot);
        for ((ulong epoch, ulong to) = (first, proven); epoch < first + clock.QuietEpochs; epoch++)
        {
            while (state.At(to + 1) is { } next
                && (clock.EpochOf(next.Record.Slot) <= epoch || state.At(to)!.Record.IsInsideBatch))
            {
                to++;
            }

            yield return EpochStatement.Between(l1ChainId, rollup, proven, to, state.At)!;
        }
    }
}
