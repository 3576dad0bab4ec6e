using Cloud.Protocol.Primitives;

namespace Cloud.Execution.Pool;

/// <summary>Keeps the line short while more is sent than the chain has room for. Guarded by the pool's lock.</summary>
/// <remarks>
/// A pool that stays full makes everybody wait for all of it. So once it was full, clients get in only as far as is built within a tenth of a second, or by paying more than most who
/// wait. That ends when nobody was refused for a second. A burst that fits into the pool never meets it.
/// </remarks>
internal sealed class Congestion(TimeProvider time)
{
    // However little was built: so that the chain can show that it has room.
    private const int ShortestLine = 32;

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1);

    private long? _refusedAt;
    private long _builtAt = time.GetTimestamp();
    private double _builtEachSecond;
    private int _builtLast;
    private int _room;
    private UInt256 _usualTip;

    /// <summary>How long the line may take to be built.</summary>
    internal static TimeSpan LongestWait { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether it holds clients back.</summary>
    internal bool IsOn => _refusedAt is { } at && time.GetElapsedTime(at) < Calm;

    /// <summary>How many may wait. Half more than the last flashblock had, too: where flashblocks are few, each would otherwise find less than the one before.</summary>
    private int Line => Math.Max(Math.Max(ShortestLine, _builtLast * 3 / 2), (int)(_builtEachSecond * LongestWait.TotalSeconds));

    /// <summary>The pool is full.</summary>
    internal void Begin() => _refusedAt = time.GetTimestamp();

    /// <summary>Transactions went into a flashblock. Each counts less as it ages, a third after a second.</summary>
    internal void Built(int transactions)
    {
        long now = time.GetTimestamp();
        _builtEachSecond = (_builtEachSecond * Math.Exp(-time.GetElapsedTime(_builtAt, now).TotalSeconds)) + transactions;
        _builtAt = now;
        _builtLast = transactions > 0 ? transactions : _builtLast;
    }

    /// <summary>Takes what waits and can be built.</summary>
    /// <param name="senders">For each the tip of its next transaction in wei, and how many it has. Sorted here.</param>
    internal void Waiting(List<(UInt256 Tip, int Count)> senders)
    {
        int waiting = senders.Sum(static sender => sender.Count);
        _room = Line - waiting;
        senders.Sort(static (left, right) => left.Tip.CompareTo(right.Tip));
        for (int i = 0, below = 0; 2 * below < waiting; below += senders[i++].Count)
        {
            _usualTip = senders[i].Tip;
        }
    }

    /// <summary>Whether a client's transaction is refused.</summary>
    internal bool Refuses(in UInt256 tip)
    {
        bool refuses = _room <= 0 && tip <= _usualTip && IsOn;
        _refusedAt = refuses ? time.GetTimestamp() : _refusedAt;
        return refuses;
    }

    /// <summary>The pool took one.</summary>
    internal void Taken() => _room = Math.Max(0, _room - 1);
}
