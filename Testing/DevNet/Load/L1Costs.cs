using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;

namespace Cloud.Testing.Load;

/// <summary>What checkpoints cost on L1, and how full their blobs are.</summary>
/// <param name="Gas">Execution gas of all.</param>
/// <param name="GasPerPropose">Execution gas of each.</param>
/// <param name="Wei">For gas and blobs.</param>
/// <param name="Blobs">Blobs of all.</param>
/// <param name="BlobFill">See <see cref="LoadReport.BlobFill"/>.</param>
internal sealed record L1Costs(ulong Gas, double GasPerPropose, UInt256 Wei, int Blobs, double BlobFill)
{
    internal static async Task<L1Costs> ReadAsync(RollupHost rollup, ImmutableArray<PostedCheckpoint> landed)
    {
        ulong gas = 0;
        int seen = 0;
        int blobs = 0;
        UInt256 wei = default;
        List<double> full = [];
        List<double> last = [];
        UInt256 blobFee = await rollup.L1Client.GetBlobBaseFeeAsync().OrDefaultAsync().ConfigureAwait(false);
        foreach (PostedCheckpoint posted in landed)
        {
            // The last checkpoint of a batch has the cost of all.
            if (posted.Record.IsInsideBatch)
            {
                seen++;
                continue;
            }

            if (await rollup.L1Client.GetReceiptAsync(posted.Transaction).OrDefaultAsync().ConfigureAwait(false)
                    is not { } receipt
                || await rollup.L1Client.GetTransactionAsync(posted.Transaction).OrDefaultAsync().ConfigureAwait(false)
                    is not { } transaction)
            {
                continue;
            }

            seen++;
            gas += receipt.GasUsed;
            wei += (receipt.EffectiveGasPrice * receipt.GasUsed) + (blobFee * receipt.BlobGasUsed);
            ImmutableArray<Hash256> parts = PostedBlobs.AheadOf(transaction, posted.Record.BlobsHash) ?? [];
            if (!parts.IsEmpty
                && await PostedBlobs.FindAsync(rollup.L1Client, rollup.Deployment.Genesis.Rollup, posted, parts)
                    .OrNullAsync().ConfigureAwait(false) is { } ahead)
            {
                foreach (L1Log log in ahead)
                {
                    if (await rollup.L1Client.GetReceiptAsync(log.TransactionHash).OrDefaultAsync()
                        .ConfigureAwait(false) is { } part)
                    {
                        gas += part.GasUsed;
                        wei += (part.EffectiveGasPrice * part.GasUsed) + (blobFee * part.BlobGasUsed);
                    }
                }
            }

            // The node that posted them has them all.
            ImmutableArray<Hash256> hashes = [.. transaction.BlobHashes, .. parts];
            blobs += hashes.Length;
            if (await rollup.Node.Blobs.ReadAsync(posted.Block, posted.Timestamp, hashes).ConfigureAwait(false) is BlobReading.Found found)
            {
                int end = BlobFrame.EndOfBody(found.Blobs[0].Span, found.Blobs.Length);
                for (int i = 0; i < found.Blobs.Length; i++)
                {
                    ReadOnlySpan<byte> blob = found.Blobs[i].Span;
                    (i == end ? last : full).Add((blob.LastIndexOfAnyExcept((byte)0) + 1) / (double)blob.Length);
                }
            }
        }

        List<double> fill = full.Count > 0 ? full : last;
        return new L1Costs(gas, seen == 0 ? 0 : Math.Round(gas / (double)seen, 0), wei, blobs, fill.Count == 0 ? 0 : fill.Average());
    }
}
