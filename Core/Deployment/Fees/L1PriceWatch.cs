using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;

namespace Cloud.Deployment.Fees;

/// <summary>Gives a <see cref="FeePolicy"/> the prices in the watcher's headers. Not thread-safe.</summary>
/// <param name="client">L1, which is asked only how it prices blobs.</param>
/// <param name="policy">Gets the prices.</param>
/// <param name="alarms">Gets <see cref="PricesAboveMaxFloor"/>.</param>
/// <param name="blockTime">Duration of an L1 slot.</param>
public sealed class L1PriceWatch(IL1Client client, FeePolicy policy, AlarmRegistry alarms, TimeSpan blockTime)
{
    private readonly FeeMarket _market = new(client);
    private Hash256? _seen;

    /// <summary>L1's prices ask for a higher base fee than the terms allow.</summary>
    public static AlarmKind PricesAboveMaxFloor { get; } = new(
        "l1-prices-above-max-floor",
        AlarmSeverity.Degraded,
        "Compare the prices with another L1 endpoint, and replace this one if it is wrong. If they are right and "
        + "last, have the owner raise the greatest floor.");

    /// <summary>Reads the prices after a block, unless it was the last one.</summary>
    /// <param name="head">L1's newest block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task ObserveAsync(L1Block head, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(head);
        if (head.Hash != _seen)
        {
            _seen = head.Hash;
            UInt256? read = await _market.ReadBlobFeeAsync(head, (ulong)blockTime.TotalSeconds, cancellationToken)
                .OrNullAsync().ConfigureAwait(false);

            // The watcher reports an endpoint that fails. Until it answers, the last blob price stands.
            policy.Add(
                read is { } blobFee ? new L1Prices(head.BaseFeePerGas, blobFee)
                : policy.Prices is { } last ? last with { BaseFee = head.BaseFeePerGas }
                : L1Prices.AtReserve(head.BaseFeePerGas));
        }

        FeeTerms terms = policy.Terms();
        alarms.Update(
            PricesAboveMaxFloor,
            policy.Prices is { } prices && terms.IsExceededAt(prices)
                ? $"L1 reports a base fee of {EtherAmount.Gwei(prices.BaseFee)} and a blob base fee of "
                    + $"{EtherAmount.Gwei(prices.BlobBaseFee)}. "
                    + $"The floor of the base fee stays at its maximum, {EtherAmount.Gwei(terms.MaxFloor)}."
                : null);
    }
}
