using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Sending;

/// <summary>Reads what L1 charges. Not thread-safe.</summary>
internal sealed class FeeMarket(IL1Client client)
{
    /// <summary>L1 blocks after which the blob schedule is read again: an epoch.</summary>
    private const ulong ScheduleBlocks = 32;

    private ulong _scheduleUntil;

    /// <summary>How L1 prices blobs; null before the first reading, and for a node without eth_config.</summary>
    public BlobSchedule? Schedule { get; private set; }

    /// <summary>The prices after a block.</summary>
    /// <param name="head">The newest block.</param>
    /// <param name="hasBlobs">Whether blobs are to be paid for. If not, their price is zero.</param>
    /// <param name="blockTime">Seconds of an L1 slot.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<MarketFees> ReadAsync(
        L1Block head, bool hasBlobs, ulong blockTime, CancellationToken cancellationToken)
    {
        UInt256 tip = await client.GetPriorityFeeAsync(cancellationToken).ConfigureAwait(false);
        UInt256 blobFee = hasBlobs
            ? await ReadBlobFeeAsync(head, blockTime, cancellationToken).ConfigureAwait(false)
            : default;
        return new MarketFees(head.BaseFeePerGas, tip, blobFee);
    }

    /// <summary>A fork may change only the blob parameters (EIP-7892), so the schedule is read again.</summary>
    public async Task<UInt256> ReadBlobFeeAsync(
        L1Block head, ulong blockTime, CancellationToken cancellationToken)
    {
        if (head.Number >= _scheduleUntil)
        {
            try
            {
                Schedule = await client.GetBlobScheduleAsync(cancellationToken).ConfigureAwait(false);
                _scheduleUntil = head.Number + ScheduleBlocks;
            }
            catch (L1Exception exception)
            {
                // An endpoint that lacks the method is not asked at every block.
                if (exception.Failure is L1Failure.Refused { IsTransient: false })
                {
                    _scheduleUntil = head.Number + ScheduleBlocks;
                }
            }
        }

        return Schedule is { } known
            ? known.NextPrice(head, blockTime)
            : await client.GetBlobBaseFeeAsync(cancellationToken).ConfigureAwait(false);
    }
}
