using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Costs;
using Cloud.Tenants;

namespace Cloud.Silo.Books;

/// <summary>Finds out which sent transactions are in final blocks, and what they have cost. Not thread-safe.</summary>
internal sealed class FinalPayments(IL1Client client, L1CostReader costs)
{
    /// <summary>The monthly usage recognises so many when a round is repeated.</summary>
    public const int MaxPerRound = BookL1Cost.Remembered / 2;

    /// <summary>Reads the receipts.</summary>
    /// <param name="unbooked">The transactions.</param>
    /// <param name="final">The height of L1's final block.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>For each key in the order of its nonces.</returns>
    public async Task<L1Result<ImmutableArray<FinalPayment>>> ReadAsync(
        ImmutableArray<UnbookedTransaction> unbooked, ulong final, CancellationToken token)
    {
        List<FinalPayment> payments = [];
        foreach (IGrouping<string, UnbookedTransaction> key in unbooked.GroupBy(static sent => sent.From))
        {
            foreach (UnbookedTransaction sent in key.OrderBy(static sent => sent.Nonce))
            {
                if (!(await client.GetReceiptAsync(Hash256.Parse(sent.Hash), token))
                        .TryGet(out L1Receipt? receipt, out L1Failure? failure)
                    && failure is not L1Failure.Refused { IsPruned: true })
                {
                    return new L1Result<ImmutableArray<FinalPayment>>.Failed(failure);
                }

                if (receipt?.BlockNumber > final || payments.Count == MaxPerRound)
                {
                    break;
                }

                // Without a receipt it waits, or another attempt has its nonce.
                if (receipt is not null)
                {
                    if (!(await ReadAsync(sent, receipt, token)).TryGet(out FinalPayment? payment, out failure))
                    {
                        return new L1Result<ImmutableArray<FinalPayment>>.Failed(failure);
                    }

                    payments.Add(payment);
                }
            }
        }

        return new L1Result<ImmutableArray<FinalPayment>>.Ok([.. payments]);
    }

    private async Task<L1Result<FinalPayment>> ReadAsync(
        UnbookedTransaction sent, L1Receipt receipt, CancellationToken token)
    {
        // An endpoint that lags can still show the receipt from a block that a reorganisation has removed.
        if (!(await client.GetBlockAsync(BlockTag.Of(receipt.BlockNumber), token))
                .TryGet(out L1Block? block, out L1Failure? failure)
            || block is null || block.Hash != receipt.BlockHash)
        {
            return new L1Result<FinalPayment>.Failed(failure ?? new L1Failure.Unavailable(
                $"The receipt of {sent.Hash} is not from L1's final chain. If this lasts, name another endpoint."));
        }

        return (await costs.ReadAsync(receipt, block, token)).Map(cost => new L1Result<FinalPayment>.Ok(
            new FinalPayment(sent, BookedValues.TimeOf(block.Timestamp), BookedValues.WeiOf(cost.Wei))));
    }
}
