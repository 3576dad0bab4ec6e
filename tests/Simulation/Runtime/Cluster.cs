using Cloud.Simulation.Faults;
using Cloud.Simulation.Scheduling;
using Cloud.Simulation.Storage;
using Cloud.Simulation.Streams;

namespace Cloud.Simulation.Runtime;

/// <summary>The silos of a simulation and its client, and what they have in common: directory, network, stored records, streams.</summary>
internal sealed class Cluster
{
    private readonly SeededRandom _ids;
    private readonly SeededRandom _placement;
    private readonly List<RuntimeClient> _clients = [];

    public Cluster(ulong seed, SimulationOptions options, SimulatedScheduler scheduler, FaultPlan faults, RunRecord record)
    {
        (Scheduler, Faults, IsolatesArguments) = (scheduler, faults, options.IsolateArguments);
        _ids = new SeededRandom(seed, "id");
        _placement = new SeededRandom(seed, "placement");
        Network = new SimulatedNetwork(this, new SeededRandom(seed, "latency"), options, record);
        Streams = new StreamQueue(this);
        Directory = new GrainDirectory(scheduler);
    }

    public SimulatedScheduler Scheduler { get; }

    public FaultPlan Faults { get; }

    /// <summary>Whether every argument and result goes through its encoding, also those that nobody can change.</summary>
    public bool IsolatesArguments { get; }

    public SimulatedNetwork Network { get; }

    public GrainRecords Records { get; } = new();

    public StreamQueue Streams { get; }

    public GrainDirectory Directory { get; }

    /// <summary>Objects outside grains that grains have references to.</summary>
    public Dictionary<GrainId, LocalObject> Objects { get; } = [];

    /// <summary>The silos that take new activations, in the order in which they joined.</summary>
    public SiloRuntime[] ActiveSilos { get; private set; } = [];

    public Guid NewId() => _ids.NextGuid();

    public void Add(RuntimeClient client) => _clients.Add(client);

    public void Join(SiloRuntime silo)
    {
        ActiveSilos = [.. ActiveSilos, silo];
        Streams.OnMembershipChanged();
    }

    /// <summary>A silo died: it takes no new activation, and nobody there answers any more.</summary>
    public void Leave(SiloRuntime silo)
    {
        ActiveSilos = Array.FindAll(ActiveSilos, other => other != silo);
        Streams.OnMembershipChanged();
        _clients.Remove(silo);
        foreach (RuntimeClient client in _clients)
        {
            client.OnSiloLost(silo);
        }
    }

    /// <summary>Brings a request to its target.</summary>
    public void Deliver(Message message)
    {
        GrainId id = message.Target;
        if (Directory.TryFind(id, message.Origin, out Activation? activation))
        {
            if (!IsRefused(message, activation.Silo))
            {
                activation.Receive(message);
            }
        }
        else if (Objects.TryGetValue(id, out LocalObject? local))
        {
            message.TargetSilo = local.Runtime.LocalSilo;
            if (!IsRefused(message, message.TargetSilo))
            {
                local.Post(message);
            }
        }
        else if (id.Type == LocalObject.GrainType)
        {
            message.Callback?.Fail(new ObjectGoneException($"Nobody has {id} any more."));
        }
        else if (OrleansServices.FindClass(id.Type) is not { } grainClass)
        {
            message.Callback?.Fail(new ArgumentException($"Could not find an implementation for grain type {id.Type}"));
        }
        else if ((Hinted(message) ?? Place(id, grainClass.Placement, message.Origin.LocalSilo)) is not { } silo)
        {
            message.Callback?.Fail(new SiloUnavailableException($"No silo takes the message: {message}."));
        }
        else
        {
            activation = new Activation(silo, id, grainClass);
            Directory.Register(activation);
            activation.Activate(null);
            activation.Receive(message);
        }
    }

    private static bool IsRefused(Message message, SiloRuntime? silo)
    {
        if (silo is not { HasCrashed: true })
        {
            return false;
        }

        message.Callback?.Fail(new SiloUnavailableException($"{silo} refuses the connection: {message}."));
        return true;
    }

    private SiloRuntime? Hinted(Message message) =>
        message.PlacementHint is { } hint ? Array.Find(ActiveSilos, silo => silo.SiloAddress.Equals(hint)) : null;

    private SiloRuntime? Place(GrainId id, GrainPlacement placement, SiloRuntime? caller) => placement switch
    {
        _ when ActiveSilos.Length <= 1 => ActiveSilos is [SiloRuntime only] ? only : null,
        GrainPlacement.PreferLocal when caller is not null && ActiveSilos.Contains(caller) => caller,
        GrainPlacement.ByHash => ActiveSilos[id.GetUniformHashCode() % (uint)ActiveSilos.Length],
        _ => ActiveSilos[_placement.Next(ActiveSilos.Length)],
    };
}
