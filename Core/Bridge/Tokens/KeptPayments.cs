using System.Collections.Immutable;
using System.Threading.Channels;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Tokens;

/// <summary>Tells which finalized withdrawals the bridge on L1 has not paid yet. Thread-safe.</summary>
/// <remarks>
/// The bridge keeps one sum for each token and receiver, and pays it out whole. The sum therefore consists of their
/// newest refused payments. All questions share one search, which reads each settled block of L1 once.
/// </remarks>
public sealed class KeptPayments(IL1Client l1, TokenBridge bridge, Address portal)
{
    private const ulong BlocksPerStep = 2_000;

    // A reorganisation can replace the newest blocks, so they are read for each question.
    private const ulong UnsettledBlocks = 96;

    // About 8 MB. Each costs its sender a finalization on L1.
    private const int MaxRefusals = 50_000;

    // Questions take turns, and one that is given up leaves its progress to the next.
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);
    private Search? _search;

    /// <summary>Whether the withdrawal's own payment was refused, and has not been collected since.</summary>
    public async Task<bool> IsKeptAsync(Withdrawal withdrawal, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        if (bridge.ReadWithdrawal(withdrawal) is not { Amount.IsZero: false } payment)
        {
            return false;
        }

        try
        {
            ulong head = (await l1.GetHeadAsync(cancellationToken).ConfigureAwait(false)).Number;
            // A bridge without claims keeps nothing, and has no such function.
            ContractView<UInt256> debt = L1StandardBridgeAbi.Owed(payment.Token, payment.To);
            UInt256 owed = await l1.ViewAsync(bridge.OnL1, debt, BlockTag.Of(head), cancellationToken)
                .ConfigureAwait(false) ?? default;
            if (owed < payment.Amount)
            {
                return false;
            }

            foreach (Refusal one in await FindPartsAsync(payment, owed, head, cancellationToken).ConfigureAwait(false))
            {
                if (one.Amount == payment.Amount
                    && await FindWithdrawalAsync(one, cancellationToken).ConfigureAwait(false) == withdrawal.Hash)
                {
                    return true;
                }
            }

            return false;
        }
        catch (IOException failure) when (failure is not L1Exception)
        {
            throw new L1Exception(new L1Failure.Unavailable(failure.Message));
        }
    }

    /// <summary>The refusals that make up what is owed to a payment's receiver at a block.</summary>
    private async Task<List<Refusal>> FindPartsAsync(
        TokenDeposit payment, UInt256 owed, ulong head, CancellationToken token)
    {
        await _turn.Writer.WriteAsync(true, token).ConfigureAwait(false);
        try
        {
            ulong settled = head - Math.Min(head, UnsettledBlocks);
            if (_search is null || _search.Through > head || _search.Found.Count > MaxRefusals)
            {
                _search = new Search(settled + 1, settled, []);
            }

            while (_search.Through < settled)
            {
                ulong to = Math.Min(settled, _search.Through + BlocksPerStep);
                Refusal[] newer = await ReadAsync(_search.Through + 1, to, token).ConfigureAwait(false);
                _search = _search with { Through = to, Found = _search.Found.InsertRange(0, newer) };
            }

            List<Refusal> parts = [];
            IEnumerable<Refusal> next =
                (await ReadAsync(_search.Through + 1, head, token).ConfigureAwait(false)).Concat(_search.Found);
            for (UInt256 sum = default; ;)
            {
                foreach (Refusal one in next.Where(one => (one.Token, one.To) == (payment.Token, payment.To)))
                {
                    parts.Add(one);
                    if ((sum += one.Amount) >= owed)
                    {
                        return parts;
                    }
                }

                if (_search.From == 0 || _search.Found.Count > MaxRefusals)
                {
                    throw new IOException($"the bridge owes more than its newest {MaxRefusals} refusals on L1 show");
                }

                ulong from = _search.From - Math.Min(_search.From, BlocksPerStep);
                next = await ReadAsync(from, _search.From - 1, token).ConfigureAwait(false);
                _search = _search with { From = from, Found = _search.Found.AddRange(next) };
            }
        }
        finally
        {
            _turn.Reader.TryRead(out _);
        }
    }

    /// <summary>The refused payments in some blocks, newest first.</summary>
    private async Task<Refusal[]> ReadAsync(ulong first, ulong last, CancellationToken token) => first > last ? [] :
    [
        .. from log in (await LogsAsync(bridge.OnL1, first, last, token).ConfigureAwait(false)).Reverse()
           let deferred = L1StandardBridgeAbi.PaymentDeferredEvent(log.Topics, log.Data)
           where deferred is not null
           select new Refusal(
               deferred.Value.Token, deferred.Value.Account, deferred.Value.Amount, log.BlockNumber, log.Index),
    ];

    /// <summary>The portal logs a withdrawal right after the bridge's events. A refund or a claim has none.</summary>
    private async Task<Hash256?> FindWithdrawalAsync(Refusal refusal, CancellationToken token)
    {
        (ulong block, uint next) = (refusal.Block, refusal.Index);
        ImmutableArray<L1Log> own = await LogsAsync(bridge.OnL1, block, block, token).ConfigureAwait(false);
        while (own.Any(log => log.Index == next))
        {
            next++;
        }

        return (await LogsAsync(portal, block, block, token).ConfigureAwait(false))
            .Where(log => log.Index == next)
            .Select(static log => PortalAbi.WithdrawalFinalizedEvent(log.Topics, log.Data)?.WithdrawalHash)
            .FirstOrDefault();
    }

    private async Task<ImmutableArray<L1Log>> LogsAsync(Address of, ulong first, ulong last, CancellationToken token) =>
        await l1.GetLogsAsync(new LogFilter(of, first, last), token).ConfigureAwait(false);

    /// <summary>A payment that the bridge has kept, with the place of its log.</summary>
    private sealed record Refusal(Address Token, Address To, UInt256 Amount, ulong Block, uint Index);

    /// <summary>What the blocks from one to another have, newest first.</summary>
    private sealed record Search(ulong From, ulong Through, ImmutableList<Refusal> Found);
}
