using System.Threading.Channels;
using Cloud.Execution.Building;

namespace Cloud.Execution.Ordering;

/// <summary>A proposer's standing with its external builder. It does no I/O, and is safe for several threads.</summary>
/// <remarks>
/// The builder leads a chunk only after a chunk without a fault. Until then it gets dry runs, so a builder that
/// stays broken delays transactions once, and not in every chunk.
/// </remarks>
public sealed class ExternalBuilder(BuilderMode mode, TimeSpan interval, TimeProvider time)
{
    // What a builder has for a chunk's first frame, however long it was silent at the end of the chunk before.
    private static readonly TimeSpan LeastPatience = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Channel<BuilderSession> _asked = Channel.CreateBounded<BuilderSession>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private BuilderSession? _current;
    private volatile BuilderMode _mode = mode;
    private volatile BuilderFault? _fault;
    private volatile bool _hasPassed;

    /// <summary>Told of each refusal, and whether it ended the builder's part in a chunk.</summary>
    public Action<BuilderFault, bool>? Refused { get; set; }

    /// <summary>Told of each chunk that this process has sealed: its slot, its index and who ordered it.</summary>
    public Action<ulong, uint, BuiltBy>? Built { get; set; }

    /// <summary>The longest time between two frames that the builder is asked for.</summary>
    public TimeSpan Interval => interval;

    /// <summary>The silence that ends a session. It leaves half an interval to show the mempool's first.</summary>
    public TimeSpan Patience => interval * 1.5;

    /// <summary>The chunks that the link has to ask the builder for. Only the newest one waits.</summary>
    public ChannelReader<BuilderSession> Asked => _asked.Reader;

    /// <summary>Why the builder's last chunk failed; null if it did not.</summary>
    public BuilderFault? Fault => _fault;

    /// <summary>Whether the builder will lead the next chunk.</summary>
    public bool Leads => _mode == BuilderMode.Enabled && _hasPassed;

    /// <summary>How the builder is used. Leaving <see cref="BuilderMode.Enabled"/> acts in the open chunk.</summary>
    public BuilderMode Mode
    {
        get => _mode;
        set
        {
            lock (_gate)
            {
                _mode = value;
                if (value == BuilderMode.Disabled || (value == BuilderMode.DryRun && _current is { Leads: true }))
                {
                    _current?.Dismiss();
                }
            }
        }
    }

    internal TimeProvider Time => time;

    /// <summary>How long a transaction waits for the builder alone. The feed repeats it each second.</summary>
    internal TimeSpan LongestHold => TimeSpan.FromSeconds(2) + (interval * 5);

    /// <summary>Begins a chunk.</summary>
    public BuilderOrdering Begin(ulong slot, uint index) => new(this, slot, index);

    internal BuilderSession? Ask(ChunkPlan plan)
    {
        lock (_gate)
        {
            // A chunk can begin while the one before is being sealed.
            _current?.Dispose();

            // Silence goes on over a chunk's end. Otherwise users would wait for it twice.
            TimeSpan silent = _current?.SilentAtEnd ?? TimeSpan.Zero;
            silent = silent < Patience - LeastPatience ? silent : Patience - LeastPatience;
            _current = _mode == BuilderMode.Disabled ? null : new BuilderSession(this, plan, Leads, silent);
            return _current is not null && _asked.Writer.TryWrite(_current) ? _current : null;
        }
    }

    internal void OnPassed() => (_fault, _hasPassed) = (null, true);

    internal void OnIgnored(BuilderFault fault) => Refused?.Invoke(fault, false);

    internal void OnFailed(BuilderFault fault)
    {
        (_fault, _hasPassed) = (fault, false);
        Refused?.Invoke(fault, true);
    }
}

/// <summary>How a proposer uses its external builder.</summary>
public enum BuilderMode
{
    /// <summary>The builder orders the chunks.</summary>
    Enabled,

    /// <summary>The builder is asked and checked, and the mempool orders the chunks.</summary>
    DryRun,

    /// <summary>The builder gets no chunks and no transactions.</summary>
    Disabled,
}

/// <summary>Who ordered a chunk's transactions.</summary>
public enum BuiltBy
{
    /// <summary>The proposer's mempool.</summary>
    Local,

    /// <summary>The external builder.</summary>
    Builder,

    /// <summary>The builder first, and then the mempool.</summary>
    Both,
}
