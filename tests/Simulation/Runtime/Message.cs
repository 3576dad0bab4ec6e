using System.Collections.Concurrent;
using Cloud.Simulation.Scheduling;
using Orleans.CodeGeneration;
using Orleans.Runtime.Placement;
using Orleans.Serialization.Invocation;

namespace Cloud.Simulation.Runtime;

/// <summary>A request on its way, and back with its response.</summary>
internal sealed class Message(IInvokable body, InvokeMethodOptions options, GrainId target, RuntimeClient origin, WorkGroup? sender, GrainCallback? callback)
{
    private static readonly ConcurrentDictionary<Type, ulong> MethodLabels = new();

    private IMessageTarget? _holder;
    private bool _isCancelled;

    public IInvokable Body => body;

    public GrainId Target => target;

    /// <summary>The silo or client that it comes from.</summary>
    public RuntimeClient Origin => origin;

    /// <summary>What the caller waits for; null for one-way requests.</summary>
    public GrainCallback? Callback => callback;

    /// <summary>Where it is now; null before it is anywhere, and for the client.</summary>
    public SiloRuntime? TargetSilo { get; set; }

    /// <summary>How often an activation that was gone passed it on.</summary>
    public int ForwardCount { get; set; }

    /// <summary>Where its sender wants a new activation: the one entry of the request context that travels.</summary>
    public SiloAddress? PlacementHint { get; } = RequestContext.Get(IPlacementDirector.PlacementHintKey) as SiloAddress;

    public Response? Response { get; set; }

    /// <summary>When the caller stops to wait, in simulated ticks. Later it is not invoked any more.</summary>
    public long Deadline { get; set; } = long.MaxValue;

    public bool IsReadOnly => (options & InvokeMethodOptions.ReadOnly) != 0;

    public bool IsAlwaysInterleave => (options & InvokeMethodOptions.AlwaysInterleave) != 0;

    /// <summary>Method and target, for the hash of the run.</summary>
    public ulong Label { get; } = MethodLabels.GetOrAdd(body.GetType(), static (_, body) => StableHash.ComputeHash(body.GetActivityName()), body) ^ ((ulong)target.GetUniformHashCode() << 32);

    /// <summary>The same request once more, as a network that repeats itself delivers it.</summary>
    public Message Duplicate() => new(OrleansServices.Reencode(body), options, target, origin, sender, callback) { Deadline = Deadline };

    /// <summary>Its turn has come.</summary>
    public void Begin(IMessageTarget holder)
    {
        _holder = holder;
        body.SetTarget(holder);
        if (_isCancelled)
        {
            body.TryCancel();
        }
    }

    /// <summary>The caller does not wait any more: cancels the token that the method got, or will get.</summary>
    public void Cancel()
    {
        _isCancelled = true;
        _holder?.Post(new Action(() => body.TryCancel()));
    }

    public override string ToString() => $"{body.GetActivityName()} to {target} from {sender?.ToString() ?? "the client"}";
}
