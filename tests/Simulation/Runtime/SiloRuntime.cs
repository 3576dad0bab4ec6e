using System.Net;
using Cloud.Simulation.Scheduling;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Simulation.Runtime;

/// <summary>A silo: its activations and its life.</summary>
internal sealed class SiloRuntime : RuntimeClient, ILocalSiloDetails
{
    private static readonly TimeSpan CollectionQuantum = TimeSpan.FromMinutes(1);

    private readonly List<Activation> _activations = [];
    private readonly List<WorkGroup> _held = [];
    private readonly SiloLifecycleSubject _lifecycle;
    private readonly ITimer _collector;

    public SiloRuntime(Cluster cluster, IServiceProvider services, int number)
        : base(cluster, services)
    {
        Name = $"silo {number}";
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11_111 + number, System.Number);
        _lifecycle = new SiloLifecycleSubject(services.GetRequiredService<ILogger<SiloLifecycleSubject>>());
        _lifecycle.Subscribe(Name, ServiceLifecycleStage.BecomeActive, Join);
        _collector = Time.CreateTimer(static state => ((SiloRuntime)state!).Collect(), this, CollectionQuantum, CollectionQuantum);
    }

    public override SiloRuntime LocalSilo => this;

    public string Name { get; }

    public string ClusterId => "simulation";

    public string DnsHostName => "localhost";

    public SiloAddress SiloAddress { get; }

    public SiloAddress GatewayAddress => SiloAddress;

    /// <summary>Whether it has started.</summary>
    public bool IsActive { get; private set; }

    /// <summary>Whether none of its turns run. A crashed silo stays so.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether its process is gone, which the cluster may not know yet.</summary>
    public bool HasCrashed { get; private set; }

    /// <summary>Whether the cluster counts it as dead, which its process may not know yet.</summary>
    public bool IsDeclaredDead { get; private set; }

    /// <summary>Hears the name of each other silo that is declared dead.</summary>
    public Action<string?>? OnDeath { get; set; }

    /// <summary>The activations, oldest first.</summary>
    public IReadOnlyList<Activation> Activations => _activations;

    public void Add(Activation activation) => _activations.Add(activation);

    public void Remove(Activation activation) => _activations.Remove(activation);

    /// <summary>Goes up through the stages.</summary>
    public async Task StartAsync()
    {
        foreach (ILifecycleParticipant<ISiloLifecycle> participant in Services.GetServices<ILifecycleParticipant<ISiloLifecycle>>())
        {
            participant.Participate(_lifecycle);
        }

        await _lifecycle.OnStart();
    }

    public void Pause() => IsPaused = true;

    public void Crash() => IsPaused = HasCrashed = true;

    /// <summary>Keeps a group that has work until the pause ends.</summary>
    public void Hold(WorkGroup group) => _held.Add(group);

    public void Resume()
    {
        if (!HasCrashed)
        {
            IsPaused = false;
            _held.ForEach(Cluster.Scheduler.AddReady);
            _held.Clear();
        }
    }

    /// <summary>Takes it out of the cluster and the directory. Its activations run on.</summary>
    public void Evict()
    {
        (IsDeclaredDead, IsActive) = (true, false);
        _activations.ForEach(Cluster.Directory.Unregister);
        Cluster.Leave(this);
    }

    /// <summary>Ends everything at once, as the death of the process would.</summary>
    public void Die()
    {
        IsActive = false;
        _collector.Dispose();
        foreach (Activation activation in _activations.ToArray())
        {
            activation.Die();
        }

        EndMessaging();
        Cluster.Leave(this);
    }

    public override string ToString() => Name;

    private Task Join(CancellationToken cancellationToken)
    {
        IsActive = true;
        Cluster.Join(this);
        return Task.CompletedTask;
    }

    private void Collect()
    {
        foreach (Activation activation in _activations)
        {
            activation.DeactivateIfIdle();
        }
    }
}
