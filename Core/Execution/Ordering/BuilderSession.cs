using Cloud.Execution.Building;

namespace Cloud.Execution.Ordering;

/// <summary>What an external builder has proposed for one chunk, until it fails or the chunk ends.</summary>
/// <remarks>Safe for several threads. Its lock is never held during an execution or a call.</remarks>
public sealed class BuilderSession : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<(Transaction, Address)> _proposed = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ExternalBuilder _builder;
    private readonly ITimer _silence;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private BuilderFault? _ignored;
    private DateTimeOffset _heardAt;
    private volatile bool _isOver;

    internal BuilderSession(ExternalBuilder builder, ChunkPlan plan, bool leads, TimeSpan silent)
    {
        (_builder, Plan, Leads, Stopped) = (builder, plan, leads, _stop.Token);
        _silence = builder.Time.CreateTimer(_ => OnSilence(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _heardAt = builder.Time.GetUtcNow() - silent;
        _silence.Change(builder.Patience - silent, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The chunk.</summary>
    public ChunkPlan Plan { get; }

    /// <summary>Cancelled when no more frames are wanted.</summary>
    public CancellationToken Stopped { get; }

    /// <summary>The time until the chunk is sealed; negative afterwards.</summary>
    public TimeSpan Left => Deadline - _builder.Time.GetUtcNow();

    /// <summary>False in a dry run, whose frames are only checked.</summary>
    internal bool Leads { get; }

    internal bool IsOver => _isOver;

    /// <inheritdoc cref="ExternalBuilder.LongestHold"/>
    internal TimeSpan LongestHold => _builder.LongestHold;

    /// <summary>Whether the chunk's last flashblock is open. The one before may close ahead of its time.</summary>
    internal bool IsEnding => Plan.Schedule is not { Count: > 1 and var count } schedule
        || Left <= (Deadline - schedule.ClosesAt(count - 2)) + ChunkBuilder.LongestReserve;

    /// <summary>Whether the builder has sent a valid frame and nothing has ended its part early.</summary>
    internal bool HasPassed { get; private set; }

    /// <summary>For how long no frame had come when the chunk ended; zero if the builder's part ended early.</summary>
    internal TimeSpan SilentAtEnd { get; private set; }

    private DateTimeOffset Deadline => Plan.Schedule.ClosesAt(Plan.Schedule.Count - 1);

    /// <summary>Ends the builder's part in the chunk. The mempool goes on.</summary>
    public void Fail(BuilderFault fault)
    {
        if (End(isEarly: true))
        {
            _builder.OnFailed(fault);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (End(isEarly: false) && HasPassed)
        {
            _builder.OnPassed();
        }
    }

    /// <summary>Ends the builder's part without blame.</summary>
    internal void Dismiss() => End(isEarly: true);

    internal void Ignore(BuilderFault fault)
    {
        Volatile.Write(ref _ignored, fault);
        _builder.OnIgnored(fault);
    }

    internal void Accept(List<(Transaction, Address)> transactions)
    {
        lock (_gate)
        {
            if (!_isOver)
            {
                (HasPassed, _heardAt) = (true, _builder.Time.GetUtcNow());
                _proposed.AddRange(transactions);
                _silence.Change(_builder.Patience, Timeout.InfiniteTimeSpan);
                _changed.SetResult();
                _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    internal (Transaction Transaction, Address Sender)? Find(int index)
    {
        lock (_gate)
        {
            return index < _proposed.Count ? _proposed[index] : null;
        }
    }

    internal Task WhenMoreThan(int count)
    {
        lock (_gate)
        {
            return count < _proposed.Count ? Task.CompletedTask : _changed.Task;
        }
    }

    private void OnSilence()
    {
        // A builder rightly stops at the deadline, however long the seal takes here.
        if (Left > TimeSpan.Zero)
        {
            string note = Volatile.Read(ref _ignored) is { } ignored ? $"; {ignored.Detail}" : "";
            Fail(new(BuilderFaultKind.Silent, FormattableString.Invariant(
                $"no valid frame came for {_builder.Patience.TotalMilliseconds:F0} ms{note}")));
        }
    }

    private bool End(bool isEarly)
    {
        lock (_gate)
        {
            if (_isOver)
            {
                return false;
            }

            _isOver = true;
            HasPassed &= !isEarly;
            DateTimeOffset end = Left > TimeSpan.Zero ? _builder.Time.GetUtcNow() : Deadline;
            SilentAtEnd = isEarly || end < _heardAt ? TimeSpan.Zero : end - _heardAt;
            _silence.Dispose();
            _changed.SetResult();
        }

        // The link's callbacks must not run on the thread that builds. The source has no timer to release.
        _ = _stop.CancelAsync();
        return true;
    }
}
