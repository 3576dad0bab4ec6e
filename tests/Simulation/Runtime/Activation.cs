using Cloud.Simulation.Scheduling;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime.Placement;

namespace Cloud.Simulation.Runtime;

/// <summary>One activation of a grain: its instance, its mailbox and its turns.</summary>
/// <remarks>A model of Orleans' own, which cannot run here. The contract tests compare the two.</remarks>
internal sealed partial class Activation : WorkGroup, IGrainContext, IMessageTarget, IWorkItemScheduler
{
    private const int MaxForwards = 8;
    private static readonly TimeSpan ActivationTimeout = TimeSpan.FromSeconds(30);

    private readonly GrainClass _class;
    private readonly Mailbox _waiting = new();
    private readonly Dictionary<Type, object> _components = [];
    private readonly List<GrainTimer> _timers = [];
    private readonly List<RuntimeClient> _callers = [];
    private readonly TaskCompletionSource _deactivated = new();
    private AsyncServiceScope _scope;
    private GrainLifecycle? _lifecycle;
    private GrainReference? _reference;
    private State _state = State.Activating;
    private Message? _blocking;
    private int _running;
    private bool _isPumping;
    private DeactivationReason? _reason;
    private Exception? _failure;
    private long _idleSince;
    private long _aliveUntil;

    public Activation(SiloRuntime silo, GrainId id, GrainClass grainClass)
        : base(silo.Cluster.Scheduler)
    {
        (Silo, GrainId, _class) = (silo, id, grainClass);
        ActivationId = new ActivationId(silo.Cluster.NewId());
        silo.Add(this);
    }

    private enum State
    {
        Activating,
        Valid,

        /// <summary>Waits for the requests that run, and then for the grain.</summary>
        Deactivating,
        Gone,
    }

    public SiloRuntime Silo { get; }

    public override RuntimeClient Runtime => Silo;

    public GrainId GrainId { get; }

    public ActivationId ActivationId { get; }

    public GrainAddress Address => new() { GrainId = GrainId, ActivationId = ActivationId, SiloAddress = Silo.SiloAddress };

    public GrainReference GrainReference => _reference ??= OrleansServices.References.CreateReference(GrainId, default);

    public object? GrainInstance { get; private set; }

    public IServiceProvider ActivationServices => _scope.ServiceProvider;

    public IGrainLifecycle ObservableLifecycle => _lifecycle ??= new GrainLifecycle();

    IWorkItemScheduler IGrainContext.Scheduler => this;

    public Task Deactivated => _deactivated.Task;

    /// <summary>Whether a request runs.</summary>
    public bool IsExecuting => _running > 0;

    public bool IsGone => _state == State.Gone;

    protected override SiloRuntime Process => Silo;

    protected override IGrainContext GrainContext => this;

    public object? GetTarget() => GrainInstance;

    public object? GetComponent(Type componentType) =>
        componentType.IsInstanceOfType(GrainInstance) ? GrainInstance
        : componentType.IsInstanceOfType(this) ? this
        : _components.GetValueOrDefault(componentType);

    public void SetComponent<TComponent>(TComponent? value)
        where TComponent : class
    {
        if (value is null)
        {
            _components.Remove(typeof(TComponent));
        }
        else
        {
            _components[typeof(TComponent)] = value;
        }
    }

    public bool Equals(IGrainContext? other) => ReferenceEquals(this, other);

    public override string ToString() => $"{GrainId}{ActivationId}@{Silo.Name}";

    public void ReceiveMessage(object message) => Receive((Message)message);

    /// <summary>Takes a request of another.</summary>
    public void Receive(Message message)
    {
        message.TargetSilo = Silo;
        if (!_callers.Contains(message.Origin))
        {
            _callers.Add(message.Origin);
        }

        Post(message);
    }

    /// <summary>Whether a silo or client has called it.</summary>
    public bool IsKnownTo(RuntimeClient caller) => _callers.Contains(caller);

    public void QueueAction(Action action) => Post(action);

    public void QueueAction(Action<object> action, object state) => Post(new Action(() => action(state)));

    void IWorkItemScheduler.QueueTask(Task task) => task.Start(this);

    public void Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) => Post(new Action(() => _ = ActivateAsync()));

    public void Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken = default)
    {
        if (ReferenceEquals(Current, this))
        {
            BeginDeactivation(deactivationReason);
        }
        else
        {
            Post(new Action(() => BeginDeactivation(deactivationReason)));
        }
    }

    public void Rehydrate(IRehydrationContext context) => throw new NotSupportedException("Migration is not simulated.");

    public void Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) => throw new NotSupportedException("Migration is not simulated.");

    /// <summary>Keeps the activation although it is idle, for a time from now on.</summary>
    public void DelayDeactivation(TimeSpan time) =>
        _aliveUntil = time == Timeout.InfiniteTimeSpan || time == TimeSpan.MaxValue ? long.MaxValue : time <= TimeSpan.Zero ? 0 : Silo.Now + time.Ticks;

    public void DeactivateIfIdle()
    {
        if (_state == State.Valid && _running == 0 && _aliveUntil <= Silo.Now && Silo.Now - _idleSince >= _class.CollectionAge.Ticks)
        {
            Deactivate(new DeactivationReason(DeactivationReasonCode.ActivationIdle, "The activation has become idle."));
        }
    }

    /// <summary>Ends everything at once, as the death of the process would.</summary>
    public void Die()
    {
        Kill();
        _timers.ForEach(static timer => timer.Abandon());
        Leave();
    }

    public void Add(GrainTimer timer) => _timers.Add(timer);

    public void Remove(GrainTimer timer) => _timers.Remove(timer);

    public void OnInconsistentState(Exception exception) => Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, exception.ToString()));

    public void OnCompletedRequest(Message message)
    {
        _running--;
        if (ReferenceEquals(_blocking, message))
        {
            _blocking = null;
        }

        if (message.Body is not GrainTimer.Tick { IsKeepingAlive: false })
        {
            _idleSince = Silo.Now;
        }

        Pump();
    }

    protected override void RunItem(object item)
    {
        Message message = (Message)item;
        switch (_state)
        {
            case State.Gone:
                Return(message);
                break;
            case State.Deactivating when message.Body is GrainTimer.Tick:
                break;
            default:
                _waiting.Add(message, message.IsAlwaysInterleave || message.IsReadOnly || _class.IsReentrant);
                Pump();
                break;
        }
    }

    protected override void OnUnhandledException(Exception exception) => LogErrorUnhandled(Silo.Logger, exception, GrainId);

    private bool MayInvoke(Message message) =>
        _running == 0 || message.IsAlwaysInterleave || _blocking is null || _class.IsReentrant || (_blocking.IsReadOnly && message.IsReadOnly);

    /// <summary>Runs what may run now; when nothing runs, a deactivation that was asked for goes first.</summary>
    private void Pump()
    {
        if (_isPumping)
        {
            return;
        }

        _isPumping = true;
        for (int index = 0; _state == State.Valid && index < _waiting.Count;)
        {
            if (MayInvoke(_waiting[index]))
            {
                Invoke(_waiting.Take(index));
            }
            else if (_waiting.Interleaving == 0)
            {
                break;
            }
            else
            {
                index++;
            }
        }

        _isPumping = false;
        if (_state == State.Deactivating && _running == 0 && _reason is { } reason)
        {
            _reason = null;
            _ = DeactivateAsync(reason);
        }
    }

    private void Invoke(Message message)
    {
        _running++;
        if (_blocking is null && !message.IsAlwaysInterleave)
        {
            _blocking = message;
        }

        ExecutionContext? baseline = ExecutionContext.Capture();
        if (message.PlacementHint is { } hint)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, hint);
        }

        Silo.Invoke(this, message);
        if (baseline is not null && ExecutionContext.Capture() != baseline)
        {
            ExecutionContext.Restore(baseline);
        }
    }

    private async Task ActivateAsync()
    {
        using CancellationTokenSource timeout = new(ActivationTimeout, Silo.Time);
        try
        {
            _scope = Silo.Services.CreateAsyncScope();
            GrainInstance = _class.CreateInstance(this);
            (GrainInstance as ILifecycleParticipant<IGrainLifecycle>)?.Participate(ObservableLifecycle);
            if (_lifecycle is not null)
            {
                await _lifecycle.OnStart(timeout.Token);
            }

            if (GrainInstance is IGrainBase grain)
            {
                await grain.OnActivateAsync(timeout.Token);
            }
        }
        catch (Exception exception)
        {
            LogErrorActivation(Silo.Logger, exception, GrainId);
            _failure = exception;
            _reason ??= new DeactivationReason(DeactivationReasonCode.ActivationFailed, exception, $"Failed to activate {GrainId}.");
        }

        if (!IsDead)
        {
            _idleSince = Silo.Now;
            _state = _reason is null ? State.Valid : State.Deactivating;
            Pump();
        }
    }

    private void BeginDeactivation(DeactivationReason reason)
    {
        if (_state is State.Activating or State.Valid && _reason is null)
        {
            // A grain that asks for it while it activates gets to end its activation.
            _reason = reason;
            if (_state == State.Valid)
            {
                _state = State.Deactivating;
                Pump();
            }
        }
    }

    private async Task DeactivateAsync(DeactivationReason reason)
    {
        DisposeTimers();
        try
        {
            if (_failure is null && GrainInstance is IGrainBase grain)
            {
                await grain.OnDeactivateAsync(reason, CancellationToken.None);
            }

            if (_lifecycle is not null)
            {
                await _lifecycle.OnStop();
            }

            (GrainInstance as IDisposable)?.Dispose();
            await _scope.DisposeAsync();
        }
        catch (Exception exception)
        {
            LogErrorDeactivation(Silo.Logger, exception, GrainId);
        }

        DisposeTimers();
        Leave();
        while (_waiting.Count > 0)
        {
            Return(_waiting.Take(0));
        }
    }

    /// <summary>A request that came to a grain that is not here any more goes to its next activation, unless there was none.</summary>
    private void Return(Message message)
    {
        if (_failure is not null)
        {
            message.Callback?.Fail(_failure);
        }
        else if (++message.ForwardCount > MaxForwards)
        {
            message.Callback?.Fail(new OrleansException($"Forwarding failed: {message} was passed on {MaxForwards} times."));
        }
        else if (message.Body is not GrainTimer.Tick)
        {
            Silo.Cluster.Deliver(message);
        }
    }

    private void Leave()
    {
        _state = State.Gone;
        Silo.Cluster.Directory.Unregister(this);
        Silo.Remove(this);
        _deactivated.TrySetResult();
    }

    private void DisposeTimers()
    {
        foreach (GrainTimer timer in _timers.ToArray())
        {
            timer.Dispose();
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Failed to activate {GrainId}")]
    private static partial void LogErrorActivation(ILogger logger, Exception exception, GrainId grainId);

    [LoggerMessage(2, LogLevel.Error, "Exception while deactivating {GrainId}")]
    private static partial void LogErrorDeactivation(ILogger logger, Exception exception, GrainId grainId);

    [LoggerMessage(3, LogLevel.Error, "Unhandled exception in a turn of {GrainId}")]
    private static partial void LogErrorUnhandled(ILogger logger, Exception exception, GrainId grainId);

    private sealed class GrainLifecycle() : LifecycleSubject(NullLogger.Instance), IGrainLifecycle
    {
        public void AddMigrationParticipant(IGrainMigrationParticipant participant)
        {
        }

        public void RemoveMigrationParticipant(IGrainMigrationParticipant participant)
        {
        }
    }
}
