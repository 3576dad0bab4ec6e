using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.Protocol.Messages;
using Cloud.Replica.Import;
using Cloud.Replica.Node;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Archiving;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Repair;

/// <summary>Lets the replica build once it has L1's chain, ends a repair, and passes on contradictions.</summary>
/// <param name="repair">The node's repairs.</param>
/// <param name="peerTimeout">How long peers get to bring back lost blocks; zero where there are none.</param>
/// <param name="replica">The replica.</param>
/// <param name="l1">L1.</param>
/// <param name="redrawn">Finds the certificates of a former committee.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
/// <param name="archive">Has the locks that a lost disk had; null for none.</param>
internal sealed partial class NodeSync(
    NodeRepair repair,
    TimeSpan peerTimeout,
    ReplicaNode replica,
    RollupL1 l1,
    RedrawnCommittees redrawn,
    TimeProvider time,
    ILogger<NodeSync> logger,
    NodeArchive? archive = null) : IDutyService
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(10);

    private readonly TaskCompletionSource<ImmutableArray<(string Folder, ulong JudgedFrom)>> _unjudged =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private DateTimeOffset ObsoleteBefore =>
        replica.View is { LacksOldBlocks: false } view && view.FindHeader(view.Tips.Checkpointed.Number) is { } last
            ? DateTimeOffset.FromUnixTimeSeconds((long)last.Timestamp)
            : DateTimeOffset.MinValue;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Once("sync", SyncAsync),
        DutyLoop.Once("judge-old-promises", JudgeOldPromisesAsync),
        DutyLoop.Once("watch-contradiction", token => WatchAsync(replica.Contradicted, token)),
        DutyLoop.Once("watch-divergence", token => WatchAsync(replica.Diverged, token)),
        DutyLoop.Every("watch-draws", replica.Genesis.Timing.Slot, time, CheckDrawAsync),
    ];

    /// <summary>The repair's restart also makes the process forget the former committee.</summary>
    private async Task CheckDrawAsync(CancellationToken token)
    {
        if (await redrawn.FindVoidSlotAsync(replica.View, token).ConfigureAwait(false) is { } slot)
        {
            repair.OnContradiction(new Contradiction(
                $"L1 has taken back the draw of the committee of slot {slot}.", IsDivergence: false));
        }
    }

    private async Task JudgeOldPromisesAsync(CancellationToken token)
    {
        ImmutableArray<(string, ulong)> setAside = await _unjudged.Task.WaitAsync(token).ConfigureAwait(false);
        if (await replica.JudgeOldPromisesAsync(setAside, LogUnreadable, token).ConfigureAwait(false)
            is > 0 and var broken)
        {
            LogBroken(broken);
        }

        repair.FinishJudging(ObsoleteBefore);
    }

    private async Task WatchAsync(Task<Contradiction> found, CancellationToken stoppingToken) =>
        repair.OnContradiction(await found.WaitAsync(stoppingToken).ConfigureAwait(false));

    private async Task SyncAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (l1.View is null)
            {
                await Task.Delay(Poll, time, stoppingToken).ConfigureAwait(false);
            }

            // Until the sync ends, the validators build nothing, and stand in for no slot.
            List<LockCertificate> archived = await ReadArchivedAsync(stoppingToken).ConfigureAwait(false);
            LockCertificate[] promised = [.. archived, .. replica.View.Locks];
            _ = await RecallInboxAsync(l1.View).ConfigureAwait(false);
            WatcherView seen = l1.View;
            string[] setAside = [.. repair.Replaced.Select(static replaced => replaced.Folder)];

            // Read first: if the history returns meanwhile, a promise is reported twice and not never.
            ulong judgedFrom = replica.Disk!.MissingBlocks;
            int broken = await replica.SyncRevisedAsync(
                    seen.Head.Number,
                    setAside,
                    archived,
                    old => redrawn.Revise(old, seen),
                    peerTimeout,
                    LogUnreadable,
                    stoppingToken)
                .ConfigureAwait(false);
            broken += await ReportMissingAsync(promised, stoppingToken).ConfigureAwait(false);
            if (broken > 0)
            {
                LogBroken(broken);
            }

            _unjudged.SetResult(repair.Finish(ObsoleteBefore, judgedFrom));
            await Task.Delay(StableAfter, time, stoppingToken).ConfigureAwait(false);
            repair.ForgetStarts();
        }
        catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
        {
            // The host reports why the replica has stopped.
            replica.Fail(failure);
        }
    }

    /// <summary>The archive's locks that the replica lacks. It gets their blocks from the blobs.</summary>
    private async Task<List<LockCertificate>> ReadArchivedAsync(CancellationToken token)
    {
        List<(string Name, LockCertificate? Lock)> found = archive is null
            ? []
            : await archive.Locks.ReadAsync(replica.View.SettledSlot, replica.View.Locks, token).ConfigureAwait(false);

        // An old copy's stored view of L1 lacks the newer committees. So this waits for L1, as a first start does.
        while (!l1.HasReadL1 && found.Exists(one => one.Lock is { } held && !redrawn.IsValid(held, l1.View!)))
        {
            await Task.Delay(Poll, time, token).ConfigureAwait(false);
        }

        (WatcherView seen, List<LockCertificate> locks) = (l1.View!, []);
        foreach ((string name, LockCertificate? held) in found)
        {
            if (held is not null && redrawn.IsValid(held, seen))
            {
                locks.Add(held);
            }
            else if (!(held?.Checkpoint.Slot <= seen.State.Pending.Record.Slot))
            {
                LogUnusable(name);
            }
        }

        return locks;
    }

    /// <summary>Reports the locks whose blocks have not come back, such as those that L1 has ruled out.</summary>
    /// <remarks>After a lost disk, only their blobs still say what was promised.</remarks>
    /// <returns>How many promises were broken.</returns>
    private async Task<int> ReportMissingAsync(LockCertificate[] locks, CancellationToken token)
    {
        int broken = 0;
        foreach (LockCertificate locked in locks)
        {
            CheckpointHeader header = locked.Checkpoint;
            if (locked.Data?.Blobs is { } blobs
                && replica.View.FindHeader(header.FirstBlock + header.Chunks - 1)?.ComputeHash() != header.BlockHash)
            {
                foreach (ChunkProposal chunk in await l1.ReadLockedAsync(blobs, token).ConfigureAwait(false) ?? [])
                {
                    broken += await replica.ReportLockedAsync(chunk.Header).ConfigureAwait(false);
                }
            }
        }

        return broken;
    }

    /// <summary>The replica learns the inbox from L1's next block, which an outage can hold back for long.</summary>
    private Task<bool> RecallInboxAsync(WatcherView view)
    {
        L1Block head = view.Head;
        DateTimeOffset at = DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp);
        return replica.RecallInboxAsync(
            new L1Update.Block(new(head.Number, head.Hash), head.ParentHash, at, []) { Inbox = view.State.Inbox });
    }

    [LoggerMessage(1, LogLevel.Warning, "The node has lost {Count} promises, and has reported each as broken")]
    private partial void LogBroken(int count);

    [LoggerMessage(2, LogLevel.Error,
        "{Folder} has {Count} unreadable blocks that the chain may have lost. Their promises cannot be reported")]
    private partial void LogUnreadable(string folder, ulong count);

    [LoggerMessage(3, LogLevel.Error,
        "The archive's lock {Name} is damaged, or of a committee that L1 has taken back. The chain goes on without it")]
    private partial void LogUnusable(string name);
}
