using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Node;
using Cloud.Settlement.Costs;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Health;
using Cloud.Tenants;

namespace Cloud.Silo.Books;

/// <summary>Writes what has become final on L1 into the books and the monthly usage. Not thread-safe.</summary>
internal sealed class BookingRounds
{
    /// <summary>
    /// While L1 finalizes nothing, blocks count as final at this depth, which is 3.4 hours on Ethereum. That bounds
    /// the list of unbooked transactions.
    /// </summary>
    private const ulong MaxDepth = 1_024;

    private readonly RollupL1 _l1;
    private readonly ITenantStore _store;
    private readonly KeyBalances _balances;
    private readonly FinalPayments _payments;
    private readonly FinalCheckpoints _checkpoints;
    private readonly OwnAccounts _own;
    private readonly Address? _treasury;
    private ulong? _doneAt;
    private bool _areRepaymentsDue;

    public BookingRounds(ReplicaNode replica, RollupL1 l1, ITenantStore store, KeyBalances balances, OwnAccounts own)
    {
        (_l1, _store, _balances, _own) = (l1, store, balances, own);
        _treasury = VaultContract.TreasuryOf(replica.Genesis);
        _areRepaymentsDue = _treasury is not null;
        L1CostReader costs = new(l1.Watcher.Client, replica.Genesis.Rollup) { Watcher = l1.Watcher };
        _payments = new FinalPayments(l1.Watcher.Client, costs);
        _checkpoints = new FinalCheckpoints(replica, l1.Watcher, costs, own);
    }

    /// <summary>Books what is due. It asks L1 only when another block has become final.</summary>
    public async Task RunAsync(RollupBooks books, CancellationToken token)
    {
        if (_l1.View is not { } view || FinalIn(view) == _doneAt)
        {
            return;
        }

        (ulong final, ulong proven) = (FinalIn(view), view.State.Proven.Number);
        if (await _checkpoints.FindRevokedAsync(books.Checkpoints.FirstOrDefault(), proven, token) is { } revoked)
        {
            await _store.ExecuteAsync(revoked, token);
            return;
        }

        // The books of an older rollup begin with what is not proven yet.
        ulong next = books.OpenedAt is null ? proven + 1 : books.NextCheckpoint;
        ImmutableArray<FinalPayment> payments = await _payments.ReadAsync(books.Unbooked, final, token);
        FinalCheckpoints.Page page = await _checkpoints.ReadAsync(next, proven, final, token);
        foreach (FinalPayment payment in payments)
        {
            await _store.ExecuteAsync(new BookL1Cost(payment.Transaction.Hash, payment.At, payment.Wei), token);
        }

        DateTimeOffset at = BookedValues.TimeOf(view.Head.Timestamp);
        BookFinal entries = new(at, payments, page.Checkpoints, page.Next, [.. ReadKeys()], _own.IsFounder);
        await _store.ExecuteAsync(entries, token);
        bool hasMore = payments.Length == FinalPayments.MaxPerRound || page.Next - next == FinalCheckpoints.MaxPerRound;

        // Repayments are rare, and the treasury has their totals, so one reading for each proof is enough. A new key
        // is read at each final block until that succeeds, because only what it gets afterwards is this installation's.
        Address[] known = [.. books.Repayments?.ToKeys.Keys.Select(static key => Address.Parse(key)) ?? []];
        Address[] keys = [.. known.Union(_own.Payers)];
        _areRepaymentsDue |= _treasury is not null && page.Next > next;
        try
        {
            if (_treasury is { } treasury && (_areRepaymentsDue || keys.Length > known.Length))
            {
                RepaidTotals totals = await ReadRepaidAsync(treasury, keys, final, token);
                await _store.ExecuteAsync(new BookRepayments(at, totals, _own.IsFounder), token);
                _areRepaymentsDue = false;
            }
        }
        catch (L1Exception) when (!_areRepaymentsDue)
        {
            // Only a new key was to be read, and the next final block does that.
        }

        _doneAt = hasMore || _areRepaymentsDue ? null : final;
    }

    private async Task<RepaidTotals> ReadRepaidAsync(
        Address treasury, Address[] keys, ulong final, CancellationToken token)
    {
        PinnedViews views = new(_l1.Watcher.Client, treasury, BlockTag.Of(final), token);
        RepaidTotals totals = new(0, ImmutableDictionary<string, decimal>.Empty);
        foreach (Address key in keys)
        {
            // An empty answer reads as zeros: the treasury is younger than the block, or too old to repay anybody.
            (UInt256 own, UInt256 all) = await views.TryReadAsync(treasury, TreasuryAbi.Repaid([key])) ?? default;
            totals = new(BookedValues.WeiOf(all), totals.ToKeys.Add(key.ToString(), BookedValues.WeiOf(own)));
        }

        return totals;
    }

    private static ulong FinalIn(WatcherView view) =>
        L1Depth.FirmBlock(view.FinalizedNumber, view.Head.Number, MaxDepth);

    private IEnumerable<PayerKey> ReadKeys()
    {
        foreach (PayerRole role in Enum.GetValues<PayerRole>())
        {
            if (_balances.Find(BooksMetrics.NameOf(role)) is var (key, balance))
            {
                yield return new PayerKey(role, key.ToString(), BookedValues.WeiOf(balance));
            }
        }
    }
}
