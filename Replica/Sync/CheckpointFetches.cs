using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Replica.Feed;

namespace Cloud.Replica.Node;

/// <summary>Checkpoints on L1, or locked, whose chunks are not here: read back from there, or from who has them, again and again until it succeeds.</summary>
internal sealed class CheckpointFetches(FeedPulls pulls, FeedOptions options, Action<ImmutableArray<ChunkProposal>, DateTimeOffset> found)
{
    // What is locked has no number yet, and is fetched one after the other.
    private const ulong Locked = ulong.MaxValue;

    /// <summary>Most at a time: each commits to its blobs for a twentieth of a second and more, and with a long chain to read all would come too late.</summary>
    private const int MaxRunning = 4;

    // The lowest first: the others stand on it.
    private readonly SortedDictionary<ulong, Fetch> _fetches = [];
    private int _running;

    internal void Begin(ulong? number, CheckpointHeader header, DateTimeOffset now)
    {
        ulong key = number ?? Locked;
        if (_fetches.TryGetValue(key, out Fetch? known) && known.Header == header)
        {
            return;
        }

        _fetches[key] = new Fetch(header);
        Tick(now);
    }

    internal void Tick(DateTimeOffset now)
    {
        foreach ((ulong number, Fetch fetch) in _fetches)
        {
            if (_running >= MaxRunning)
            {
                return;
            }

            if (!fetch.IsRunning && now >= fetch.NextAt)
            {
                Start(number, fetch, now);
            }
        }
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
                End(fetch);

                // What is on L1, or locked, is believed for its hash alone: the committee attested to it.
                if (_fetches.TryGetValue(number, out Fetch? present) && present == fetch && chunks is { } read
                    && fetch.Header.CommitsTo([.. read.Select(chunk => chunk.Header.Hash)]))
                {
                    _fetches.Remove(number);
                    found(read, at);
                }

                Tick(at);
            },
            at =>
            {
                End(fetch);
                Tick(at);
            });
        if (!isAsked)
        {
            End(fetch);
        }
    }

    private void End(Fetch fetch)
    {
        fetch.IsRunning = false;
        _running--;
    }

    private sealed class Fetch(CheckpointHeader header)
    {
        internal CheckpointHeader Header => header;

        internal bool IsRunning { get; set; }

        internal int Attempts { get; set; }

        internal DateTimeOffset NextAt { get; set; }
    }
}
