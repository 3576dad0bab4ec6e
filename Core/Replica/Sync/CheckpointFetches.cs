using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Messages;
using Cloud.Replica.Feed;
using Cloud.Settlement.Following;

namespace Cloud.Replica.Sync;

/// <summary>Checkpoints on L1, or locked, whose chunks are not here: read back from there, or from who has them, for as long as the chain lacks them.</summary>
internal sealed class CheckpointFetches(
    FeedPulls pulls,
    FeedOptions options,
    AlarmRegistry? alarms,
    Func<ulong?, CheckpointHeader, bool> isLacking,
    Action<ImmutableArray<ChunkProposal>, DateTimeOffset> found)
{
    // What is locked has no number yet, and is fetched one after the other.
    private const ulong Locked = ulong.MaxValue;

    /// <summary>Most at a time: each commits to its blobs for a twentieth of a second and more, and with a long chain to read all would come too late.</summary>
    private const int MaxRunning = 4;

    // Many blobs from a slow beacon node take longer than a pull. The timeout doubles with each attempt, so often.
    private const int MaxDoublings = 6;

    // A fetch brings all chunks of a slot, so the feed and its pulls of single chunks come first.
    private static readonly TimeSpan FeedPatience = TimeSpan.FromMilliseconds(500);

    // A locked checkpoint that is missing has an alarm of its own.
    private readonly CheckpointWait _wait = new(alarms, "fetching");

    // The lowest first: the others stand on it.
    private readonly SortedDictionary<ulong, Fetch> _fetches = [];
    private int _running;
    private (Hash256 Checkpoint, ChunkHeader Chunk)? _newestFirst;

    /// <summary>The first chunk of a checkpoint, if that is the newest one fetched that L1 does not have.</summary>
    /// <remarks>A chunk with a displaced deposit is never executed, and only it shows that the deposit is.</remarks>
    internal ChunkHeader? FindFirstChunk(CheckpointHeader header) =>
        _newestFirst?.Checkpoint == header.Hash ? _newestFirst.Value.Chunk : null;

    /// <param name="number">Its number on L1; null if it is not there.</param>
    /// <param name="header">The checkpoint.</param>
    /// <param name="now">The present.</param>
    /// <param name="isUnderWay">Whether its last block comes another way; null to fetch it at once.</param>
    internal void Begin(
        ulong? number, CheckpointHeader header, DateTimeOffset now, Func<Hash256, bool>? isUnderWay = null)
    {
        ulong key = number ?? Locked;
        if (_fetches.TryGetValue(key, out Fetch? known) && known.Header == header
            && (known.IsUnderWay is null || isUnderWay is not null))
        {
            return;
        }

        _fetches[key] = new Fetch(header)
        {
            IsUnderWay = isUnderWay,
            NextAt = isUnderWay is null ? default : now + FeedPatience,
        };
        Tick(now);
    }

    internal void Tick(DateTimeOffset now)
    {
        List<ulong>? obsolete = null;
        foreach ((ulong number, Fetch fetch) in _fetches)
        {
            if (_running >= MaxRunning)
            {
                break;
            }

            if (fetch.IsRunning || now < fetch.NextAt)
            {
                continue;
            }

            if (fetch.IsUnderWay?.Invoke(fetch.Header.BlockHash) == true)
            {
                fetch.NextAt = now + FeedPatience;
            }
            else if (fetch is { Attempts: 0, IsUnderWay: null } || isLacking(number == Locked ? null : number, fetch.Header))
            {
                Start(number, fetch, now);
            }
            else
            {
                (obsolete ??= []).Add(number);
            }
        }

        obsolete?.ForEach(Remove);
    }

    /// <summary>When one may start; null where as many run as may, since the next one starts when one of them ends.</summary>
    internal DateTimeOffset? NextDeadline()
    {
        if (_running >= MaxRunning)
        {
            return null;
        }

        DateTimeOffset? next = null;
        foreach (Fetch fetch in _fetches.Values)
        {
            next = !fetch.IsRunning && !(fetch.NextAt >= next) ? fetch.NextAt : next;
        }

        return next;
    }

    private void Start(ulong number, Fetch fetch, DateTimeOffset now)
    {
        fetch.Attempts++;
        fetch.NextAt = now + options.BackOff(fetch.Attempts);
        fetch.IsRunning = true;
        _running++;
        bool isAsked = pulls.Pull(
            (source, token) => source.ReadCheckpointAsync(number == Locked ? null : number, fetch.Header, token),
            (chunks, at) =>
            {
                // What is on L1, or locked, is believed for its hash alone: the committee attested to it.
                if (chunks is not { } read || !fetch.Header.CommitsTo([.. read.Select(chunk => chunk.Header.Hash)]))
                {
                    Fail("L1's endpoint does not show it.", at);
                    return;
                }

                End(fetch);
                if (_fetches.GetValueOrDefault(number) == fetch)
                {
                    Remove(number);
                    _newestFirst = number == Locked ? (fetch.Header.Hash, read[0].Header) : _newestFirst;
                    found(read, at);
                }

                Tick(at);
            },
            Fail,
            number == Locked ? 1 : 1 << Math.Min(fetch.Attempts - 1, MaxDoublings));
        if (!isAsked)
        {
            End(fetch);
        }

        void Fail(string cause, DateTimeOffset at)
        {
            End(fetch);
            if (number != Locked && _fetches.ContainsKey(number))
            {
                _wait.Fail(number, cause, at);
            }

            Tick(at);
        }
    }

    private void Remove(ulong number)
    {
        _fetches.Remove(number);
        _wait.End(number);
    }

    private void End(Fetch fetch)
    {
        fetch.IsRunning = false;
        _running--;
    }

    private sealed class Fetch(CheckpointHeader header)
    {
        internal CheckpointHeader Header => header;

        internal Func<Hash256, bool>? IsUnderWay { get; init; }

        internal bool IsRunning { get; set; }

        internal int Attempts { get; set; }

        internal DateTimeOffset NextAt { get; set; }
    }
}
