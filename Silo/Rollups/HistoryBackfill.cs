using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.State;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Restores the events of L1 and the blocks that a snapshot or an earlier release left out.</summary>
/// <remarks>Receipts are in no blob, so it executes the chain from block 0 on a state of its own.</remarks>
/// <param name="deployment">The rollup.</param>
/// <param name="watcher">Gets the events, which proofs and the execution of old blocks need.</param>
/// <param name="archives">Have the events that L1 has expired. After a failure the next one is asked.</param>
/// <param name="blobs">Where blobs are read.</param>
/// <param name="storage">Gets the blocks.</param>
/// <param name="folder">Holds the state until all blocks are restored, so that a restart resumes.</param>
/// <param name="alarms">Says when it cannot go on.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class HistoryBackfill(
    RollupDeployment deployment,
    StoredWatcher watcher,
    LogArchive[] archives,
    IBlobSource blobs,
    DiskChainStorage storage,
    string folder,
    AlarmRegistry alarms,
    TimeProvider time,
    ILogger<HistoryBackfill> logger) : IDutyService
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private static readonly AlarmKind Incomplete = new(
        "history-incomplete",
        AlarmSeverity.Degraded,
        "Name an archive that has all blobs and L1's old events with --blobs, or add an endpoint with full history "
        + "to --l1. If the archive's log is missing or false, delete its file log/end, and "
        + "run cloud snapshot create on a node that has the history.");

    // The block at which false events stopped the last attempt. Each new attempt gets that far again.
    private ulong _stoppedAt;
    private int _archive;
    private volatile bool _isDamaged;

    /// <inheritdoc/>
    /// <remarks>It never ends: a watcher that repairs its log begins at the snapshot again.</remarks>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("restore-history", CheckInterval, time, StepAsync) with { Timeout = null }];

    private async Task StepAsync(CancellationToken stoppingToken)
    {
        using IDisposable watch = StorageDamage.Watch(folder, _ => _isDamaged = true);
        try
        {
            await watcher.WaitForPollAsync(stoppingToken).ConfigureAwait(false);
            await ReadEventsAsync(stoppingToken).ConfigureAwait(false);
            if (_isDamaged)
            {
                _isDamaged = false;
                Directory.Delete(folder, recursive: true);
            }

            if (storage.MissingBlocks > 0)
            {
                await RestoreAsync(stoppingToken).ConfigureAwait(false);
            }

            if (Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }

            alarms.Clear(Incomplete);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            alarms.Raise(
                Incomplete, $"Restoring old blocks failed: {PublicCause.Of(exception)}.", exception: exception);
        }
    }

    private async Task ReadEventsAsync(CancellationToken cancellationToken)
    {
        GenesisConfig genesis = deployment.Genesis;
        CheckpointReader reader =
            new(watcher, blobs, new SigningDomains(genesis.Context), (uint)genesis.Committee.SlotsPerEpoch);
        for (bool hasMore = true; hasMore;)
        {
            LogArchive? archive = archives.ElementAtOrDefault(_archive);
            try
            {
                hasMore = await watcher.ReadEarlierAsync(archive, reader, cancellationToken).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                if (NextArchive() == 0)
                {
                    alarms.Raise(Incomplete, $"Reading L1's events before the snapshot failed: {exception.Message}");
                    await Task.Delay(CheckInterval, time, cancellationToken).ConfigureAwait(false);
                }
            }
        }
    }

    private int NextArchive() => _archive = (_archive + 1) % Math.Max(1, archives.Length);

    private async Task RestoreAsync(CancellationToken cancellationToken)
    {
        ulong missing = storage.MissingBlocks;
        LogStarted(missing);
        using WorldState world = RebuiltRollup.OpenWorld(folder, deployment.Genesis);
        storage.Restore(new Block(GenesisBlock.HeaderOf(deployment.Genesis, deployment.GenesisStateRoot), []), []);
        Follower follower = RebuiltRollup.FollowHistory(deployment, watcher, blobs, world, time);
        follower.Executed += chunk => storage.Restore(new Block(chunk.Header, chunk.Transactions), chunk.Receipts);
        long reportedAt = time.GetTimestamp();
        ulong proven = 0;
        while (storage.MissingBlocks > 0)
        {
            FollowerProgress before = follower.Progress;
            ImmutableArray<FollowerEvent> events = await follower.StepAsync(cancellationToken).ConfigureAwait(false);
            proven = events.OfType<FollowerEvent.Proven>().LastOrDefault()?.Number ?? proven;
            if (follower.Progress is { Waiting: 0 } now && now.Number < proven && storage.MissingBlocks > 0)
            {
                // The follower has left out a checkpoint that L1 has proven, and never returns to one.
                _stoppedAt = now.Block;
                watcher.ForgetEarlier();
                _ = NextArchive();
                throw new InvalidDataException(
                    $"Checkpoint {now.Number + 1} does not fit the committee or the messages in L1's old events, or "
                    + "does not give its blocks. The events are read again.");
            }

            string? problem = events.OfType<FollowerEvent.Waiting>().FirstOrDefault()?.Message
                ?? events.OfType<FollowerEvent.Diverged>().FirstOrDefault()?.ToString();
            if (problem is not null)
            {
                alarms.Raise(Incomplete, $"Restoring old blocks waits at block {before.Block} of {missing}: {problem}");
            }
            else if (follower.Progress.Block > Math.Max(before.Block, _stoppedAt))
            {
                alarms.Clear(Incomplete);
            }

            if (follower.Progress.Block > before.Block && time.GetElapsedTime(reportedAt) >= ReportInterval)
            {
                reportedAt = time.GetTimestamp();
                LogProgress(follower.Progress.Block, missing);
            }

            if (follower.Progress == before)
            {
                await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
                await ReadEventsAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        LogRestored(missing);
    }

    [LoggerMessage(1, LogLevel.Information, "Restoring the {Missing} oldest blocks from L1 and blobs")]
    private partial void LogStarted(ulong missing);

    [LoggerMessage(2, LogLevel.Information, "Restoring old blocks: {Block} of {Missing}")]
    private partial void LogProgress(ulong block, ulong missing);

    [LoggerMessage(3, LogLevel.Information, "Restored the {Missing} oldest blocks")]
    private partial void LogRestored(ulong missing);
}
