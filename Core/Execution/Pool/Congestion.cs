using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Pool;

/// <summary>Keeps the line short while more is sent than the chain has room for. Guarded by the pool's lock.</summary>
/// <remarks>
/// A pool that stays full makes everybody wait for all of it. So once it was full, clients get in only at the pace at which the chain has room, which spares them waiting for a flashblock's
/// share; and only as far as is built within a tenth of a second, for where processors are what is short. Who pays more than most who wait always gets in.
/// That ends when nobody was refused for a second. Where settlement is behind, only a share of the room counts, and
/// holding back begins when a second of that share is used up.
/// </remarks>
internal sealed class Congestion(TimeProvider time)
{
    // However little was built: so that the chain can show that it has room.
    private const int ShortestLine = 32;

    // The room of a transaction is an average over about so many.
    private const double Averaged = 256;

    // Of the room a little is left, so that the end of a slot does not find it used up by an average that was too low.
    private const double Fill = 0.97;

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1);

    private long? _refusedAt;
    private long _builtAt = time.GetTimestamp();
    private double _builtEachSecond;
    private int _builtLast;
    private int _room;
    private UInt256 _usualTip;
    private TimeSpan _roomEach;
    private bool _hasLine;

    // How far what was taken is ahead of the chain's room, at that timestamp; negative for room that is unused.
    private TimeSpan _ahead;
    private long _takenAt = time.GetTimestamp();

    /// <summary>How long the line may take to be built.</summary>
    internal static TimeSpan LongestWait { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether it holds clients back.</summary>
    internal bool IsOn => _refusedAt is { } at && time.GetElapsedTime(at) < Calm;

    /// <summary>The share of the chain's room that is admitted, above 0 and at most 1.</summary>
    internal double Share { get; set; } = 1;

    /// <summary>Whether a client's transaction may be refused.</summary>
    internal bool MayRefuse => Share < 1 || IsOn;

    /// <summary>The share of the chain's room that was built in the last second or so.</summary>
    internal double Load =>
        _builtEachSecond * Math.Exp(-time.GetElapsedTime(_builtAt).TotalSeconds) * _roomEach.TotalSeconds;

    /// <summary>How many may wait. Half more than the last flashblock had, too: where flashblocks are few, each would otherwise find less than the one before.</summary>
    private int Line => Math.Max(Math.Max(ShortestLine, _builtLast * 3 / 2), (int)(_builtEachSecond * LongestWait.TotalSeconds));

    private TimeSpan Ahead => TimeSpan.FromTicks(
        Math.Max((_ahead - time.GetElapsedTime(_takenAt)).Ticks, -(Share < 1 && !IsOn ? Calm : LongestWait).Ticks));

    /// <summary>The pool is full.</summary>
    internal void Begin() => _refusedAt = time.GetTimestamp();

    /// <summary>Transactions went into a flashblock. Each counts less as it ages, a third after a second.</summary>
    internal void Built(int transactions, TimeSpan roomEach)
    {
        _roomEach += (roomEach - _roomEach) * Math.Min(1, transactions / Averaged);
        long now = time.GetTimestamp();
        _builtEachSecond = (_builtEachSecond * Math.Exp(-time.GetElapsedTime(_builtAt, now).TotalSeconds)) + transactions;
        _builtAt = now;
        _builtLast = transactions > 0 ? transactions : _builtLast;
    }

    /// <summary>Takes what waits and can be built.</summary>
    /// <param name="senders">For each the tip of its next transaction in wei, and how many it has. Sorted here.</param>
    internal void Waiting(List<(UInt256 Tip, int Count)> senders)
    {
        int waiting = 0;
        foreach ((_, int count) in senders)
        {
            waiting += count;
        }

        (_room, _hasLine) = (Line - waiting, waiting > 0);
        senders.Sort(static (left, right) => left.Tip.CompareTo(right.Tip));
        for (int i = 0, below = 0; 2 * below < waiting; below += senders[i++].Count)
        {
            _usualTip = senders[i].Tip;
        }
    }

    /// <summary>Why a client's transaction is refused while <see cref="MayRefuse"/>; null where it is not.</summary>
    internal PoolRefusal? Check(in UInt256 tip)
    {
        // Higher tips go first, but cannot make settlement faster.
        bool outbids = tip > _usualTip && (Share == 1 || Ahead < Calm / 2);
        PoolRefusal? refusal = outbids ? null
            : IsOn && _room <= 0 ? new PoolRefusal.Congested(LongestWait)
            : Ahead <= TimeSpan.Zero ? null
            : Share < 1 ? new PoolRefusal.SettlementBehind()
            : new PoolRefusal.NoRoom();
        if (refusal is not null)
        {
            _room = IsOn ? _room : Line;
            _refusedAt = time.GetTimestamp();
        }

        return refusal;
    }

    /// <summary>The pool took one.</summary>
    /// <param name="tip">Its tip in wei.</param>
    internal void Taken(in UInt256 tip)
    {
        if (MayRefuse)
        {
            _usualTip = Share < 1 && !(_hasLine && IsOn) ? tip : _usualTip;
            _room = Math.Max(0, _room - 1);
            (_ahead, _takenAt) = (TimeSpan.FromTicks(Math.Min((Ahead + (_roomEach / (Fill * Share))).Ticks, Calm.Ticks)), time.GetTimestamp());
        }
    }
}
