using Cloud.Duties.Alarms;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Decides when the replica is rebuilding, and when it is stuck behind L1. Polled once per L1 slot.</summary>
internal sealed class SyncRules(AlarmRegistry alarms)
{
    /// <summary>An ordinary start takes fewer polls, and raises no alarm.</summary>
    internal const int StartPolls = 5;

    /// <summary>Polls without progress. Reading and executing one checkpoint takes far fewer.</summary>
    internal const int StuckPolls = 20;

    /// <summary>L1 blocks by which the replica may trail the watcher without having old answers.</summary>
    internal const ulong UsualLag = 8;

    private int _polls;
    private int _idlePolls;
    private (ulong, ulong) _position;
    private volatile string? _failure;

    internal static AlarmKind Rebuilding { get; } = new(
        "rebuilding", AlarmSeverity.NotReady, "Wait until the node has caught up with L1.");

    internal static AlarmKind Stuck { get; } = new(
        "sync-stuck",
        AlarmSeverity.NotReady,
        "Check the L1 endpoint. For a missing blob, name a beacon node (--l1-beacon) or an archive (--blobs) that "
        + "has it or a snapshot. The node keeps trying.");

    /// <summary>Records why L1 or a blob could not be read. May be called from any thread.</summary>
    public void RecordFailure(string message) => _failure = message;

    /// <summary>Raises and clears the alarms.</summary>
    /// <param name="now">The replica.</param>
    /// <param name="isSynced">Whether it has caught up since its start.</param>
    /// <param name="repair">The cause of the repair that runs; null for none.</param>
    public void Observe(in SyncObservation now, bool isSynced, string? repair)
    {
        bool isReading = now.HistoryLeft > (now.L1Head is null ? 0 : UsualLag);
        string? lag = isReading ? Invariant($"It has {now.HistoryLeft} L1 blocks left to read.")
            : now.L1Head is not { } head ? "It has not read L1."
            : now.LacksCheckpoint ? Invariant($"It is at block {now.Latest}, and lacks those of a checkpoint on L1.")
            : now.Followed < head ? Invariant($"It has followed L1 up to block {now.Followed} of {head}.")
            : null;

        // L1's blocks keep coming while a checkpoint is missing, and the chain can run ahead of an L1 that is not read.
        (ulong, ulong) position = (now.HistoryLeft, now.LacksCheckpoint ? now.Latest : now.Followed);
        _idlePolls = lag is null || position != _position ? 0 : _idlePolls + 1;
        _position = position;
        if (lag is null)
        {
            _failure = null;
        }

        // A node also falls behind after its start, in a partition or when it started while L1 was away.
        bool isBehind = !isSynced || isReading || now.LacksCheckpoint || now.Followed + UsualLag < now.L1Head;
        _polls = isBehind ? _polls + 1 : 0;
        bool isRebuilding = isSynced
            ? _polls > StartPolls && _idlePolls < StuckPolls
            : repair is not null || _polls > StartPolls;
        alarms.Update(Rebuilding, isRebuilding ? Join("The node is catching up with L1.", lag, repair) : null);
        string? failure = _failure is { } last ? $"The last failure was: {last}" : null;
        alarms.Update(Stuck, _idlePolls >= StuckPolls ? Join("The node makes no progress.", lag, failure) : null);
    }

    private static string Join(params string?[] sentences) => string.Join(' ', sentences.OfType<string>());
}
