using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Watching;

/// <summary>Fills in the blocks below a log that began at a snapshot. One caller at a time.</summary>
/// <remarks>
/// It reads backwards, so what is stored is right without the rest: the first event that it meets for a number is of
/// the checkpoint that stayed. A range that L1 no longer serves comes from the archive.
/// </remarks>
internal sealed class EarlierEvents(IL1Client l1, StoredWatcher watcher, LogArchive? archive, CheckpointReader? reader)
{
    // L1 blocks of one query and one commit.
    private const ulong Range = 1000;

    /// <summary>Reads and stores the next range.</summary>
    /// <returns>Whether there was one.</returns>
    public async Task<bool> ReadAsync(CancellationToken token)
    {
        if (watcher.Find(static log => log.Gap) is not { } gap)
        {
            return false;
        }

        WatcherOptions options = watcher.Options;
        ulong length = Math.Min(gap.Below - options.DeploymentBlock, Math.Min(Range, options.LogRange));
        LogFilter range = new(options.Rollup, gap.Below - length, gap.Below - 1);
        List<LoggedBlock> blocks;
        try
        {
            blocks = await ReadBlocksAsync(range, token).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (archive is not null
            && exception.Failure is L1Failure.Unavailable or L1Failure.Refused { IsTransient: false })
        {
            // An endpoint that is only down or busy is waited for, since less can be checked without it.
            return await ReadArchiveAsync(archive, gap, exception.Failure, token).ConfigureAwait(false);
        }

        LogPart part = new(range.From, gap.Below, [.. blocks], []);
        (List<PostedCheckpoint> stayed, ulong? missing) = FindStayed(part, gap);
        if (missing is { } number)
        {
            watcher.ForgetEarlier();
            throw new L1Exception(new L1Failure.Unavailable($"L1 does not give the event of checkpoint {number}."));
        }

        List<PostingRecord> postings = await watcher.FetchPostingsAsync(part.Checkpoints, token).ConfigureAwait(false);
        return Store(part with { Postings = [.. postings] }, stayed, gap);
    }

    private async Task<bool> ReadArchiveAsync(
        LogArchive source, LogGap gap, L1Failure refusal, CancellationToken token)
    {
        // The log may have been emptied meanwhile.
        if (watcher.Find(static log => log.Origin)?.State is not { } origin)
        {
            return true;
        }

        ImmutableArray<Hash256> parents = await FindParentAsync(gap, origin, token).ConfigureAwait(false);

        LogPart part;
        try
        {
            part = await source.ReadBelowAsync(gap.Below, watcher.Options, token).ConfigureAwait(false);
        }
        catch (InvalidDataException damage)
        {
            throw Refusal(damage.Message);
        }
        catch (IOException unreadable)
        {
            throw Refusal($"cannot be read: {PublicCause.Of(unreadable)}");
        }

        // A part may have been written before the revocation.
        Revocations revoked = await Revocations.ReadAsync(l1, watcher.Options.Rollup, token).ConfigureAwait(false);
        part = part with { Blocks = [.. part.Blocks.Select(one => one with { Logs = revoked.RemoveFrom(one.Logs) })] };
        (List<PostedCheckpoint> stayed, ulong? missing) = FindStayed(part, gap);
        if (missing is not null)
        {
            watcher.ForgetEarlier();
            throw Refusal($"or a later part lacks checkpoint {missing}");
        }

        if (watcher.Find(log => part.Blocks.Select(block => log.FindBlock(block.Header.Hash))
            .FirstOrDefault(known => known?.Header.Number >= log.Start.Next)) is { } newer)
        {
            throw Refusal($"gives an old block the hash of L1 block {newer.Header.Number}");
        }

        part = LogPartCheck.FindFault(part, stayed, origin, parents) is { } fault
            ? throw Refusal(fault)
            : part with { Postings = [.. part.Postings, .. PostingRecord.AllIn(part.Transactions, part.Checkpoints)] };
        return Store(part, stayed, gap);

        L1Exception Refusal(string what) => new(new L1Failure.Unavailable(
            $"In the store of snapshots, {LogArchive.NameOf(gap.Below - 1, watcher.Options)} {what}. "
            + refusal.Message));
    }

    /// <summary>The hash of the gap's last checkpoint, from the header above it; none if the origin has it.</summary>
    private async Task<ImmutableArray<Hash256>> FindParentAsync(
        LogGap gap, RollupState origin, CancellationToken token)
    {
        if (origin.At(gap.Checkpoint) is not null)
        {
            return [];
        }

        ulong number = gap.Checkpoint + 1;
        PostedCheckpoint? child = watcher.Find(log => log.FindCheckpoint(number));
        if (child is not null
            && await watcher.ReadPostingAsync(child, token).ConfigureAwait(false) is { Parents: [_, ..] parents })
        {
            return parents;
        }

        // The call went through a contract that hides the header, which the blobs have too.
        CheckpointReading? reading =
            child is null || reader is null ? null : await reader.ReadProvenAsync(child, token).ConfigureAwait(false);
        return reading is CheckpointReading.Readable readable
            ? [readable.Data.Header.Parent]
            : throw new L1Exception(new L1Failure.Unavailable(
                $"L1 does not give the header of checkpoint {number}. "
                + (reading as CheckpointReading.Unavailable)?.Message));
    }

    /// <summary>The checkpoints that stayed, newest first, and the number of one that should be there too.</summary>
    private (List<PostedCheckpoint> Stayed, ulong? Missing) FindStayed(LogPart part, LogGap gap)
    {
        List<PostedCheckpoint> stayed = [];
        ulong wanted = gap.Checkpoint;
        foreach (PostedCheckpoint checkpoint in part.Checkpoints.Reverse())
        {
            if (checkpoint.Number < wanted)
            {
                return (stayed, wanted);
            }

            if (checkpoint.Number == wanted)
            {
                stayed.Add(checkpoint);
                wanted--;
            }
        }

        return (stayed, part.From == watcher.Options.DeploymentBlock && wanted > 0 ? wanted : null);
    }

    private bool Store(LogPart part, List<PostedCheckpoint> stayed, LogGap gap)
    {
        ulong below = part.From == watcher.Options.DeploymentBlock ? 0 : part.From;
        _ = watcher.Find(log =>
        {
            // The log may have been emptied meanwhile.
            if (ReferenceEquals(log.Gap, gap))
            {
                log.Prepend(part, stayed, new LogGap(below, gap.Checkpoint - (ulong)stayed.Count));
            }

            return log;
        });
        return true;
    }

    private async Task<List<LoggedBlock>> ReadBlocksAsync(LogFilter range, CancellationToken token)
    {
        // An endpoint may answer with no events for blocks that it has deleted.
        _ = await l1.GetKeptBlockAsync(range.From, token).ConfigureAwait(false) ?? throw Lacking(range.From);
        ImmutableArray<L1Log> logs = await Revocations.GetLogsAsync(l1, range, token).ConfigureAwait(false);
        List<LoggedBlock> blocks = [];
        foreach (IGrouping<ulong, L1Log> inBlock in logs.GroupBy(static log => log.BlockNumber))
        {
            L1Block header = await ReadHeaderAsync(inBlock.Key, token).ConfigureAwait(false);
            if (inBlock.Key < range.From || inBlock.Key > range.To
                || inBlock.Any(log => log.BlockHash != header.Hash || log.Address != range.Contract))
            {
                throw new L1Exception(
                    new L1Failure.Lie(l1.Endpoint, $"its events of block {inBlock.Key} are not those asked for"));
            }

            blocks.Add(new LoggedBlock(header, [.. inBlock], 0));
        }

        return blocks;
    }

    private async Task<L1Block> ReadHeaderAsync(ulong number, CancellationToken token) =>
        await l1.GetBlockAsync(BlockTag.Of(number), token).ConfigureAwait(false) ?? throw Lacking(number);

    private static L1Exception Lacking(ulong number) => new(new L1Failure.Unavailable($"L1 lacks block {number}."));
}
