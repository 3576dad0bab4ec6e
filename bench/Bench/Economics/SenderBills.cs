using System.IO.Compression;
using System.Numerics;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;

namespace Cloud.Bench.Economics;

/// <summary>Compares what each sender has paid in each slot with what its data of that slot has cost on L1.</summary>
internal sealed class SenderBills(DrivenChain chain)
{
    private readonly Dictionary<(ulong Slot, Address Sender), (double Paid, List<byte> Data)> _sent = [];

    public void Add(ulong slot, BuiltChunk chunk)
    {
        double baseFee = (double)(BigInteger)chunk.Block.Header.BaseFeePerGas;
        ulong before = 0;
        foreach ((Transaction transaction, Receipt receipt) in chunk.Block.Transactions.Zip(chunk.Receipts))
        {
            (ulong, Address) key = (slot, chain.SenderOf(transaction));
            (double paid, List<byte> data) = _sent.TryGetValue(key, out var known) ? known : (0, []);
            data.AddRange(transaction.Raw.Span);
            _sent[key] = (paid + (baseFee * (receipt.CumulativeGasUsed - before)), data);
            before = receipt.CumulativeGasUsed;
        }
    }

    /// <summary>The sender and slot with the lowest ratio of payment to cost, both in wei.</summary>
    /// <param name="postings">The publisher's transactions, oldest first.</param>
    /// <remarks>A posting's whole cost, with gas and unused room, is shared by the senders' compressed bytes.</remarks>
    public (double Paid, double Cost) FindWorst(IEnumerable<L1Payment> postings)
    {
        List<(double Paid, double Cost)> bills = [];
        double wei = 0;
        foreach (L1Payment posting in postings)
        {
            // The transactions that only carry further blobs come before the one that posts the checkpoint.
            wei += posting.Wei;
            if (posting.Slots.ToHashSet() is { Count: > 0 } slots)
            {
                (double Paid, int Bytes)[] senders = [.. _sent.Where(one => slots.Contains(one.Key.Slot))
                    .Select(static one => (one.Value.Paid, Compress([.. one.Value.Data])))];
                double perByte = wei / senders.Sum(static one => one.Bytes);
                bills.AddRange(senders.Select(one => (one.Paid, one.Bytes * perByte)));
                wei = 0;
            }
        }

        return bills.MinBy(static bill => bill.Paid / bill.Cost);
    }

    private static int Compress(byte[] plain) =>
        BrotliEncoder.TryCompress(plain, new byte[plain.Length], out int length, 2, 22) ? length : plain.Length;
}
