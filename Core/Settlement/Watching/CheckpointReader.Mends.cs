using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

// A checkpoint whose own blobs lack its data has that of its first mend that fits its header.
public sealed partial class CheckpointReader
{
    private readonly FalseMends _falseMends = new();

    /// <summary>The reading itself, unless it is unreadable and a mend has the data.</summary>
    /// <param name="reading">What the checkpoint's own blobs gave.</param>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="posting">Its transaction.</param>
    /// <param name="first">Its first blob. Only the attestations there count, since only they can be accused.</param>
    /// <param name="token">Ends the wait.</param>
    private async Task<CheckpointReading> OrMendedAsync(
        CheckpointReading reading, PostedCheckpoint posted, PostingRecord posting, Bytes first, CancellationToken token)
    {
        try
        {
            return reading is CheckpointReading.Unreadable
                ? await ReadMendsAsync(reading, posted, posting, first, token).ConfigureAwait(false)
                : reading;
        }
        catch (L1Exception exception)
        {
            return new CheckpointReading.Unavailable(exception.Message);
        }
    }

    private async Task<CheckpointReading> ReadMendsAsync(
        CheckpointReading reading, PostedCheckpoint posted, PostingRecord posting, Bytes first, CancellationToken token)
    {
        ulong head = await FindHeadAsync(token).ConfigureAwait(false);
        ulong firm = L1Depth.FirmBlock(final: 0, head);
        await foreach (L1Log log in PostedMends
            .ListAsync(client, domains.Context.Rollup, posted, _falseMends.StartOf(posted), head, token)
            .ConfigureAwait(false))
        {
            if (reading is CheckpointReading.Unreadable)
            {
                // Every earlier mend was read, and is false.
                _falseMends.StartAt(posted, Math.Min(log.BlockNumber, firm));
            }

            RollupEvent.CheckpointMended mend = (RollupEvent.CheckpointMended)RollupEvent.Read(log);
            Hash256 named = CheckpointRecord.HashOfBlobs([.. mend.Own, .. mend.Ahead]);
            if (_falseMends.Contains(posted, named))
            {
                continue;
            }

            BlobReading read = await ReadMendAsync(posted, mend, log, token).ConfigureAwait(false);
            if (read is not BlobReading.Found found)
            {
                // Other readers may have these blobs, so there is no verdict unless a later mend fits.
                reading = new CheckpointReading.Unavailable(((BlobReading.Unavailable)read).Message);
            }
            else if (await BackgroundWork.RunAsync(() => FindData(posted.Record, found.Blobs), token)
                .ConfigureAwait(false) is { } data)
            {
                Complete(posted, posting, data.Header);
                return new CheckpointReading.Readable(data)
                {
                    Attestations = posted.Record.IsInsideBatch ? null : BlobFrame.AttestationsOf(first.Span),
                    MendedIn = log.BlockNumber,
                };
            }
            else
            {
                _falseMends.Add(posted, named, log.BlockNumber);
            }
        }

        return reading;
    }

    private static CheckpointData? FindData(CheckpointRecord record, ImmutableArray<Bytes> mend) =>
        OpenedBody.Open(mend).TryGet(out OpenedBody? body, out _)
        && body.Find(record.PayloadHash, record.Slot).TryGet(out CheckpointData? data, out _)
            ? data
            : null;

    /// <summary>The newest block that the watcher has, so that its readers are told if a mend is reorganised.</summary>
    private async Task<ulong> FindHeadAsync(CancellationToken token) =>
        _watcher?.Find(static log => log.Place) is { } place
            ? place.Position.Number
            : (await client.GetHeadAsync(token).ConfigureAwait(false)).Number;

    private async Task<BlobReading> ReadMendAsync(
        PostedCheckpoint posted, RollupEvent.CheckpointMended mend, L1Log log, CancellationToken token)
    {
        L1Block? block;
        try
        {
            block = await client.GetBlockAsync(log.BlockHash, token).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            // A later mend may still fit.
            return new BlobReading.Unavailable(exception.Message);
        }

        if (block is null)
        {
            return new BlobReading.Unavailable(
                $"L1 lacks the block {log.BlockNumber}, which mends checkpoint {posted.Number}.");
        }

        PostedCheckpoint again =
            posted with { Block = new L1BlockRef(block.Number, block.Hash), Timestamp = block.Timestamp };
        return await ReadBlobsAsync(again, mend.Own, mend.Ahead, token).ConfigureAwait(false);
    }
}
