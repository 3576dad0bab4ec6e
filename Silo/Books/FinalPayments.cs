using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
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
    public async Task<ImmutableArray<FinalPayment>> ReadAsync(
        ImmutableArray<UnbookedTransaction> unbooked, ulong final, CancellationToken token)
    {
        List<FinalPayment> payments = [];
        foreach (IGrouping<string, UnbookedTransaction> key in unbooked.GroupBy(static sent => sent.From))
        {
            foreach (UnbookedTransaction sent in key.OrderBy(static sent => sent.Nonce))
            {
                L1Receipt? receipt;
                try
                {
                    receipt = await client.GetReceiptAsync(Hash256.Parse(sent.Hash), token);
                }
                catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsPruned: true })
                {
                    receipt = null;
                }

                if (receipt?.BlockNumber > final || payments.Count == MaxPerRound)
                {
                    break;
                }

                // Without a receipt it waits, or another attempt has its nonce.
                if (receipt is not null)
                {
                    payments.Add(await ReadAsync(sent, receipt, token));
                }
            }
        }

        return [.. payments];
    }

    private async Task<FinalPayment> ReadAsync(
        UnbookedTransaction sent, L1Receipt receipt, CancellationToken token)
    {
        // An endpoint that lags can still show the receipt from a block that a reorganisation has removed.
        L1Block? block = await client.GetBlockAsync(BlockTag.Of(receipt.BlockNumber), token);
        if (block is null || block.Hash != receipt.BlockHash)
        {
            throw new L1Exception(new L1Failure.Unavailable(
                $"The receipt of {sent.Hash} is not from L1's final chain. If this lasts, name another endpoint."));
        }

        L1Cost cost = await costs.ReadAsync(receipt, block, token);
        return new FinalPayment(sent, BookedValues.TimeOf(block.Timestamp), BookedValues.WeiOf(cost.Wei));
    }
}
