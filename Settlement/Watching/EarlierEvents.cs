using System.Collections.Immutable;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Watching;

/// <summary>Fills in the blocks below a log that began at a snapshot. One caller at a time.</summary>
/// <remarks>
/// It reads backwards, so what is stored is right without the rest: the first event that it meets for a number is of
/// the checkpoint that stayed.
/// </remarks>
internal sealed class EarlierEvents(IL1Client l1, StoredWatcher watcher)
{
    // L1 blocks of one query and one commit.
    private const ulong Range = 1000;

    /// <summary>Reads and stores the next range.</summary>
    /// <returns>Whether there was one; or why it cannot be read.</returns>
    public async Task<L1Result<bool>> ReadAsync(CancellationToken token)
    {
        if (watcher.Find(static log => log.Gap) is not { } gap)
        {
            return new L1Result<bool>.Ok(false);
        }

        WatcherOptions options = watcher.Options;
        ulong length = Math.Min(gap.Below - options.DeploymentBlock, Math.Min(Range, options.LogRange));
        LogFilter range = new(options.Rollup, gap.Below - length, gap.Below - 1);
        if (!(await ReadBlocksAsync(range, token).ConfigureAwait(false))
            .TryGet(out List<LoggedBlock>? blocks, out L1Failure? failure))
        {
            return new L1Result<bool>.Failed(failure);
        }

        PostedCheckpoint[] posted = [.. blocks.SelectMany(static one => PostedCheckpoint.In(one.Header, one.Logs))];
        List<PostedCheckpoint> stayed = [];
        ulong wanted = gap.Checkpoint;
        foreach (PostedCheckpoint checkpoint in Enumerable.Reverse(posted))
        {
            if (checkpoint.Number < wanted)
            {
                return Missing(wanted);
            }

            if (checkpoint.Number == wanted)
            {
                stayed.Add(checkpoint);
                wanted--;
            }
        }

        bool isLast = range.From == options.DeploymentBlock;
        if (isLast && wanted > 0)
        {
            return Missing(wanted);
        }

        List<L1TransactionData> transactions =
            await watcher.FetchTransactionsAsync(posted, token).ConfigureAwait(false);
        _ = watcher.Find(log =>
        {
            // The log may have been emptied meanwhile.
            if (ReferenceEquals(log.Gap, gap))
            {
                log.Prepend(blocks, stayed, transactions, new LogGap(isLast ? 0 : range.From, wanted));
            }

            return log;
        });
        return new L1Result<bool>.Ok(true);
    }

    /// <summary>An earlier answer may be the one that left the event out, so everything is read again.</summary>
    private L1Result<bool>.Failed Missing(ulong checkpoint)
    {
        watcher.ForgetEarlier();
        return new(new L1Failure.Unavailable($"L1 does not give the event of checkpoint {checkpoint}."));
    }

    private async Task<L1Result<List<LoggedBlock>>> ReadBlocksAsync(LogFilter range, CancellationToken token)
    {
        // An endpoint may answer with no events for blocks that it has deleted.
        if (!(await ReadHeaderAsync(range.From, token).ConfigureAwait(false)).TryGet(out _, out L1Failure? failure)
            || !(await l1.GetLogsAsync(range, token).ConfigureAwait(false))
                .TryGet(out ImmutableArray<L1Log> logs, out failure))
        {
            return new L1Result<List<LoggedBlock>>.Failed(failure);
        }

        List<LoggedBlock> blocks = [];
        foreach (IGrouping<ulong, L1Log> inBlock in logs.GroupBy(static log => log.BlockNumber))
        {
            if (!(await ReadHeaderAsync(inBlock.Key, token).ConfigureAwait(false))
                .TryGet(out L1Block? header, out failure))
            {
                return new L1Result<List<LoggedBlock>>.Failed(failure);
            }

            if (inBlock.Key < range.From || inBlock.Key > range.To
                || inBlock.Any(log => log.BlockHash != header.Hash || log.Address != range.Contract))
            {
                return new L1Result<List<LoggedBlock>>.Failed(
                    new L1Failure.Lie(l1.Endpoint, $"its events of block {inBlock.Key} are not those asked for"));
            }

            blocks.Add(new LoggedBlock(header, [.. inBlock], 0));
        }

        return new L1Result<List<LoggedBlock>>.Ok(blocks);
    }

    private async Task<L1Result<L1Block>> ReadHeaderAsync(ulong number, CancellationToken token) =>
        (await l1.GetBlockAsync(BlockTag.Of(number), token).ConfigureAwait(false)).Map<L1Block>(
            block => block is not null
                ? new L1Result<L1Block>.Ok(block)
                : new L1Result<L1Block>.Failed(new L1Failure.Unavailable($"L1 lacks block {number}.")));
}
