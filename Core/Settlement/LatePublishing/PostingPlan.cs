using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Locks;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Divides a backlog into postings, and finds out whether they have paid for themselves. Pure.</summary>
internal static class PostingPlan
{
    /// <summary>Most blobs of a checkpoint in a batch. Packing a larger one again would save little.</summary>
    public const int MaxBatchedBlobs = BlobSidecar.MaxBlobs / 2;

    /// <summary>Gas that a posting uses with a committee of 4, beside that of its checkpoints.</summary>
    private const ulong PostingGas = 100_000;

    /// <summary>Gas that each checkpoint of a posting uses.</summary>
    private const ulong CheckpointGas = 4_000;

    /// <summary>The checkpoints of the next posting.</summary>
    /// <param name="backlog">Consecutive checkpoints, oldest first, at least one.</param>
    /// <returns>How many it takes, and whether it has room for no later one.</returns>
    public static (int Count, bool IsFull) Next(ReadOnlySpan<Item> backlog)
    {
        int room = CapacityOf(BlobSidecar.MaxBlobs);
        int count = 0;
        while (count < Math.Min(backlog.Length, LockedBatch.MaxCheckpoints)
            && backlog[count].Bytes is { } bytes && bytes <= room)
        {
            room -= bytes;
            count++;
        }

        return (Math.Max(1, count), count < backlog.Length || count == LockedBatch.MaxCheckpoints);
    }

    /// <summary>Whether the oldest postings have together paid for themselves, for some number of them.</summary>
    /// <remarks>So a busy slot does not wait behind quiet ones, and a spike delays only what has not paid.</remarks>
    public static bool HasPaid(ReadOnlySpan<Item> backlog, in MarketFees market)
    {
        (Earnings earned, ulong gas, int blobs) = (default, 0, 0);
        while (!backlog.IsEmpty)
        {
            int count = Next(backlog).Count;
            int bytes = 0;
            foreach (Item item in backlog[..count])
            {
                earned = earned.Add(item.Earned);
                bytes += item.Bytes ?? 0;
            }

            int own = count == 1 ? backlog[0].Blobs : 1 + ((bytes - 1) / CapacityOf(1));
            blobs += own;
            gas += PostingGas + ((ulong)count * CheckpointGas)
                + ((ulong)PartLayout.Dense.Parts(own) * PostingChoice.TypicalGas);
            if (WaitRule.HasPaid(earned, gas, blobs, market))
            {
                return true;
            }

            backlog = backlog[count..];
        }

        return false;
    }

    private static int CapacityOf(int blobs) => BlobFrame.Capacity(blobs, BlobAttestations.MaxCommittee);

    /// <summary>What is kept in memory of a locked checkpoint.</summary>
    /// <param name="Blobs">Its own blobs.</param>
    /// <param name="Bytes">Its compressed data; null if it is not to go into a batch.</param>
    /// <param name="Earned">Its base fees.</param>
    internal readonly record struct Item(int Blobs, int? Bytes, Earnings Earned);
}
