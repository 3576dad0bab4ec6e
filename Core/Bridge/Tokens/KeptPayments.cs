using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Bridge.Tokens;

/// <summary>Tells which finalized withdrawals the bridge on L1 has not paid yet. Thread-safe.</summary>
/// <remarks>
/// The bridge keeps one sum for each token and receiver, and pays it out whole. The sum therefore consists of their
/// newest refused payments, and the receipt of each names its withdrawal. L1 is searched back only to the oldest one.
/// </remarks>
public sealed class KeptPayments(IL1Client l1, TokenBridge bridge, Address portal)
{
    private const ulong BlocksPerStep = 2_000;

    // A reorganisation can replace the newest blocks, so they are read each time.
    private const ulong UnsettledBlocks = 96;
    private const int MaxSearches = 1024;

    private readonly ConcurrentDictionary<(Address Token, Address To), Search> _searches = [];

    /// <summary>Whether the withdrawal's own payment was refused, and has not been collected since.</summary>
    public async Task<L1Result<bool>> IsKeptAsync(Withdrawal withdrawal, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        if (bridge.ReadWithdrawal(withdrawal) is not { Amount.IsZero: false } payment)
        {
            return new L1Result<bool>.Ok(false);
        }

        L1Call query = new(bridge.OnL1, OwedPayments.Query(payment.Token, payment.To));
        if (!(await l1.GetHeadAsync(cancellationToken).ConfigureAwait(false))
                .TryGet(out L1Block? head, out L1Failure? failure)
            || !(await l1.CallAsync(query, BlockTag.Of(head.Number), cancellationToken).ConfigureAwait(false))
                .TryGet(out CallOutcome? outcome, out failure))
        {
            return new L1Result<bool>.Failed(failure);
        }

        // A bridge of contract version 2 keeps nothing, and has no such function.
        UInt256 owed = outcome is CallOutcome.Returned returned ? new AbiReader(returned.Data.Span).UInt256() : default;
        return owed < payment.Amount
            ? new L1Result<bool>.Ok(false)
            : await SearchAsync((payment.Token, payment.To), owed, head.Number, withdrawal.Hash, cancellationToken)
                .ConfigureAwait(false);
    }

    private static bool Is(L1Log log, ContractArtifact contract, string name) =>
        log.Topics is [var topic, ..] && topic == contract.Topic(name);

    /// <summary>Each step is remembered, so that a search which outlasts one request resumes with the next.</summary>
    private async Task<L1Result<bool>> SearchAsync(
        (Address Token, Address To) claim, UInt256 owed, ulong head, Hash256 withdrawal, CancellationToken token)
    {
        ulong settled = head - Math.Min(head, UnsettledBlocks);
        Search known = _searches.GetValueOrDefault(claim) is { } last && last.Through <= settled
            && settled - last.Through < BlocksPerStep ? last : new Search(settled + 1, settled, []);
        if (!(await ReadAsync(claim, known.Through + 1, head, token).ConfigureAwait(false))
            .TryGet(out ImmutableArray<Refused> found, out L1Failure? failure))
        {
            return new L1Result<bool>.Failed(failure);
        }

        if (_searches.Count >= MaxSearches)
        {
            _searches.Clear();
        }

        found = [.. found, .. known.Found];
        for (ulong from = known.From; ;)
        {
            _searches[claim] = new Search(from, settled, [.. found.Where(one => one.Block <= settled)]);
            UInt256 sum = default;
            foreach (Refused one in found)
            {
                sum += one.Amount;
                if (one.Withdrawal == withdrawal || sum >= owed)
                {
                    return new L1Result<bool>.Ok(one.Withdrawal == withdrawal);
                }
            }

            if (from == 0)
            {
                _searches.TryRemove(claim, out _);
                return new L1Result<bool>.Failed(
                    new L1Failure.BadReply(l1.Endpoint, "eth_getLogs", "the bridge's refused payments are missing"));
            }

            ulong to = from - 1;
            from -= Math.Min(from, BlocksPerStep);
            if (!(await ReadAsync(claim, from, to, token).ConfigureAwait(false))
                .TryGet(out ImmutableArray<Refused> older, out failure))
            {
                return new L1Result<bool>.Failed(failure);
            }

            found = [.. found, .. older];
        }
    }

    /// <summary>The refused payments of a token to a receiver in some blocks, newest first.</summary>
    private async Task<L1Result<ImmutableArray<Refused>>> ReadAsync(
        (Address Token, Address To) claim, ulong from, ulong to, CancellationToken token)
    {
        if (!(await l1.GetLogsAsync(new LogFilter(bridge.OnL1, from, to), token).ConfigureAwait(false))
            .TryGet(out ImmutableArray<L1Log> logs, out L1Failure? failure))
        {
            return new L1Result<ImmutableArray<Refused>>.Failed(failure);
        }

        List<Refused> found = [];
        foreach (L1Log log in logs.Reverse().Where(log => Is(log, ContractArtifact.L1StandardBridge, "PaymentDeferred")
            && (ContractWord.ToAddress(log.Topics[1]), ContractWord.ToAddress(log.Topics[2])) == claim))
        {
            if (!(await l1.GetReceiptAsync(log.TransactionHash, token).ConfigureAwait(false))
                .TryGet(out L1Receipt? receipt, out failure) || receipt is null)
            {
                return new L1Result<ImmutableArray<Refused>>.Failed(failure ?? new L1Failure.BadReply(
                    l1.Endpoint, "eth_getTransactionReceipt", $"{log.TransactionHash} has no receipt"));
            }

            // One transaction can finalize many withdrawals. The portal logs each right after the bridge's events.
            L1Log? next = receipt.Logs.FirstOrDefault(one => one.Index > log.Index && one.Address != bridge.OnL1);
            Hash256? withdrawal = next?.Address == portal && Is(next, ContractArtifact.Portal, "WithdrawalFinalized")
                ? next.Topics[1]
                : null;
            found.Add(new Refused(log.BlockNumber, new AbiReader(log.Data.Span).UInt256(), withdrawal));
        }

        return new L1Result<ImmutableArray<Refused>>.Ok([.. found]);
    }

    /// <summary>A payment that the bridge has kept. A refund or a claim has no withdrawal.</summary>
    private sealed record Refused(ulong Block, UInt256 Amount, Hash256? Withdrawal);

    /// <summary>What the blocks from one to another have, newest first.</summary>
    private sealed record Search(ulong From, ulong Through, ImmutableArray<Refused> Found);
}
