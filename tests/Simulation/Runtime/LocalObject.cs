using Cloud.Simulation.Scheduling;
using Microsoft.Extensions.Logging;

namespace Cloud.Simulation.Runtime;

/// <summary>An object outside grains that grains call through a reference; one request at a time.</summary>
/// <remarks>Orleans holds it weakly. Here it stays, since a run must not depend on when memory is collected.</remarks>
internal sealed partial class LocalObject(RuntimeClient runtime, GrainId id, IGrainObserver target) : WorkGroup(runtime.Cluster.Scheduler), IMessageTarget
{
    /// <summary>The type of all of them, as in Orleans.</summary>
    public static readonly GrainType GrainType = GrainType.Create("sys.client");

    private readonly Queue<Message> _waiting = new();
    private bool _isRunning;

    public override RuntimeClient Runtime => runtime;

    protected override SiloRuntime? Process => runtime.LocalSilo;

    public GrainId GrainId => id;

    public IGrainObserver Target => target;

    public object GetTarget() => target;

    public object? GetComponent(Type componentType) => componentType.IsInstanceOfType(target) ? target : null;

    public void OnCompletedRequest(Message message)
    {
        if (!message.IsAlwaysInterleave)
        {
            _isRunning = false;
            if (_waiting.Count > 0)
            {
                // As an item of its own: a long queue of calls that end at once must not pile up on the stack.
                Post(new Action(InvokeNext));
            }
        }
    }

    public void OnInconsistentState(Exception exception)
    {
    }

    public override string ToString() => id.ToString();

    protected override void RunItem(object item)
    {
        Message message = (Message)item;
        if (message.IsAlwaysInterleave)
        {
            runtime.Invoke(this, message);
        }
        else
        {
            _waiting.Enqueue(message);
            InvokeNext();
        }
    }

    protected override void OnUnhandledException(Exception exception) => LogErrorUnhandled(runtime.Logger, exception, id);

    private void InvokeNext()
    {
        if (!_isRunning && _waiting.TryDequeue(out Message? next))
        {
            _isRunning = true;
            runtime.Invoke(this, next);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Unhandled exception in object {Id}")]
    private static partial void LogErrorUnhandled(ILogger logger, Exception exception, GrainId id);
}
