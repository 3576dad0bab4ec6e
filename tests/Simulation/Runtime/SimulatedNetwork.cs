using Cloud.Simulation.Faults;
using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation.Runtime;

/// <summary>The network of a simulation. Messages between two ends stay in order unless a fault says otherwise; within a silo they arrive at once.</summary>
internal sealed class SimulatedNetwork(Cluster cluster, SeededRandom latency, SimulationOptions options, RunRecord record)
{
    private readonly Dictionary<(int Origin, GrainId Target), long> _lastArrivals = [];
    private readonly long _latencySpan = Math.Max(1, (options.MaxLatency - options.MinLatency).Ticks);

    /// <summary>Which requests are lost, beside those that faults choose.</summary>
    public Func<SimulatedMessage, bool>? Lose { get; set; }

    /// <summary>Sees every request and event, also a lost one.</summary>
    public Action<SimulatedMessage>? Observe { get; set; }

    private SimulationFaults Rates => cluster.Faults.Rates;

    /// <summary>How long a message takes without a fault, in ticks.</summary>
    public long NextLatency() => options.MinLatency.Ticks + (long)(latency.Next() % (ulong)_latencySpan);

    public void Send(Message message)
    {
        record.Add(RecordKind.Request, message.Label, "sent ", message);
        Observe?.Invoke(new SimulatedMessage(message, cluster));
        if (Lose?.Invoke(new SimulatedMessage(message, cluster)) == true)
        {
            return;
        }

        bool isLocal = message.Origin.LocalSilo is { } silo && cluster.Directory.TryFind(message.Target, message.Origin, out Activation? activation) && activation.Silo == silo;
        if (isLocal && !Rates.FaultLocalMessages)
        {
            cluster.Deliver(message);
            return;
        }

        if (cluster.Faults.Decide(FaultKind.DropMessage, Rates.DropMessage, message, out _))
        {
            return;
        }

        Add(ArrivalOf(message), TransitKind.Request, message);
        if (message.Body is not LocalRequest && cluster.Faults.Decide(FaultKind.DuplicateMessage, Rates.DuplicateMessage, message, out ulong amount))
        {
            Add(cluster.Scheduler.Now + NextLatency() + FaultPlan.Part(amount, Rates.MaxMessageDelay), TransitKind.Request, message.Duplicate());
        }
    }

    /// <summary>Sends the response that a message has got.</summary>
    public void Reply(Message message)
    {
        record.Add(RecordKind.Response, message.Label, "answered ", message);
        if (message.TargetSilo is not null && message.TargetSilo == message.Origin.LocalSilo && !Rates.FaultLocalMessages)
        {
            message.Callback!.Complete(message.Response!);
        }
        else if (!cluster.Faults.Decide(FaultKind.DropMessage, Rates.DropMessage, message, out _))
        {
            Add(cluster.Scheduler.Now + NextLatency() + ExtraDelay(message, out _), TransitKind.Response, message);
        }
    }

    /// <summary>Tells the callee that nobody waits any more.</summary>
    public void Cancel(Message message) => Add(cluster.Scheduler.Now + NextLatency(), TransitKind.Cancellation, message);

    private void Add(long arrival, TransitKind kind, Message message) => cluster.Scheduler.Add(arrival, new Transit(cluster, kind, message));

    private long ArrivalOf(Message message)
    {
        long arrival = cluster.Scheduler.Now + NextLatency() + ExtraDelay(message, out bool isInOrder);
        if (isInOrder)
        {
            (int, GrainId) ends = (message.Origin.System.Number, message.Target);
            arrival = Math.Max(arrival, _lastArrivals.GetValueOrDefault(ends));
            _lastArrivals[ends] = arrival;
        }

        return arrival;
    }

    private long ExtraDelay(Message message, out bool isInOrder)
    {
        long delay = 0;
        if (cluster.Faults.Decide(FaultKind.DelayMessage, Rates.DelayMessage, message, out ulong amount))
        {
            delay += FaultPlan.Part(amount, Rates.MaxMessageDelay);
        }

        isInOrder = !cluster.Faults.Decide(FaultKind.ReorderMessage, Rates.ReorderMessage, message, out amount);
        return isInOrder ? delay : delay + FaultPlan.Part(amount, Rates.MaxMessageDelay);
    }

    private enum TransitKind
    {
        Request,
        Response,
        Cancellation,
    }

    private sealed class Transit(Cluster cluster, TransitKind kind, Message message) : SimulatedEvent
    {
        public override ulong Label => message.Label ^ ((ulong)kind << 30);

        public override void Run()
        {
            switch (kind)
            {
                case TransitKind.Request:
                    cluster.Deliver(message);
                    break;
                case TransitKind.Response:
                    message.Callback!.Complete(message.Response!);
                    break;
                default:
                    message.Cancel();
                    break;
            }
        }

        public override string ToString() => $"{kind} {message}";
    }
}
