using Cloud.Simulation.Faults;
using Cloud.Simulation.Runtime;
using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation;

/// <summary>What a scenario works with; also a service of every silo. Its members are for the simulation's own turns.</summary>
public sealed class SimulationContext
{
    private readonly SimulationRun _run;

    internal SimulationContext(SimulationRun run, IReadOnlyList<SimulatedSilo> silos)
    {
        _run = run;
        Silos = silos;
        Random = new Random(unchecked((int)SeededRandom.SeedOf(run.Seed, "scenario")));
    }

    /// <summary>The seed of the run.</summary>
    public ulong Seed => _run.Seed;

    /// <summary>The cluster's client.</summary>
    public IClusterClient Client => _run.Client;

    /// <summary>The simulated clock, without skew.</summary>
    public TimeProvider Time => _run.Time;

    /// <summary>Random numbers for the scenario, from the seed and independent of the faults.</summary>
    public Random Random { get; }

    /// <summary>The silos.</summary>
    public IReadOnlyList<SimulatedSilo> Silos { get; }

    /// <summary>Whether faults happen. A scenario that waits for things to settle turns them off first.</summary>
    public bool FaultsEnabled
    {
        get => _run.Faults.IsEnabled;
        set => _run.Faults.IsEnabled = value;
    }

    /// <summary>Which requests and events are lost, those within a silo included; null for none but those that faults choose. Who sent a lost request waits for its time-out.</summary>
    public Func<SimulatedMessage, bool>? Lose
    {
        get => Clusters[0].Network.Lose;
        set => Clusters.ToList().ForEach(cluster => cluster.Network.Lose = value);
    }

    internal IReadOnlyList<Cluster> Clusters => _run.Clusters;

    /// <summary>Waits in simulated time.</summary>
    /// <param name="time">How long.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The wait.</returns>
    public Task Delay(TimeSpan time, CancellationToken cancellationToken = default) => Task.Delay(time, Time, cancellationToken);

    /// <summary>Adds a condition that must hold after every step.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="check">Returns null if it holds, else what is wrong. It must not change anything.</param>
    public void Invariant(string name, Func<string?> check) => _run.AddInvariant(name, check);

    /// <summary>Shows every request and event to an invariant.</summary>
    internal void Observe(Action<SimulatedMessage> observer) =>
        Clusters.ToList().ForEach(cluster => cluster.Network.Observe += observer);

    /// <summary>Ends the run: an invariant is broken.</summary>
    /// <param name="invariant">Its name.</param>
    /// <param name="detail">What is wrong.</param>
    public void Break(string invariant, string detail) => _run.Break(invariant, detail);

    /// <summary>Adds something to the run hash and to the trail.</summary>
    /// <param name="text">What happened.</param>
    public void Note(string text) => _run.Note(text);

    /// <summary>Starts code beside the scenario, with turns of its own: a client, a peer, a chain. The run fails if it throws.</summary>
    /// <param name="name">For the trail.</param>
    /// <param name="body">The code.</param>
    /// <returns>Its end.</returns>
    public Task Start(string name, Func<Task> body) => _run.Start(name, body);

    /// <summary>The same for code whose calls go to the grains of another cluster than the first.</summary>
    internal Task Start(string name, int cluster, Func<Task> body) => _run.Start(name, body, cluster);

    /// <summary>An occasion for a fault of the caller's own making, such as a storage that is no grain storage.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="probability">From 0 to 1.</param>
    /// <param name="detail">What it will do.</param>
    /// <returns>Whether it happens.</returns>
    public bool Occurs(FaultKind kind, double probability, string detail) => _run.Faults.Decide(kind, probability, detail, out _);

    /// <summary>Ends the activation of a grain without a word, if there is one.</summary>
    /// <param name="grain">The grain.</param>
    /// <returns>Whether there was one.</returns>
    public bool Kill(IAddressable grain)
    {
        Activation? activation = _run.FindActivation(grain.GetGrainId());
        activation?.Die();
        return activation is not null;
    }

    /// <summary>Makes the directory forget the activation of a grain, which lives on beside the next one, see <see cref="SimulationFaults.SplitTime"/>.</summary>
    /// <param name="grain">The grain.</param>
    /// <returns>Whether there was one.</returns>
    public bool Split(IAddressable grain)
    {
        Activation? activation = _run.FindActivation(grain.GetGrainId());
        if (activation is not null)
        {
            _run.Split(activation);
        }

        return activation is not null;
    }

    /// <summary>The activation of a grain that the directory knows; null if there is none.</summary>
    internal IGrainContext? FindActivation(IAddressable grain) => _run.FindActivation(grain.GetGrainId());

    /// <summary>Lets a silo die.</summary>
    /// <param name="silo">The silo.</param>
    public void Kill(SimulatedSilo silo) => _run.KillSilo(silo);

    /// <summary>Lets a silo run nothing for a time, as when its machine is suspended.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="time">How long.</param>
    public void Pause(SimulatedSilo silo, TimeSpan time) => _run.PauseSilo(silo, time);

    /// <summary>Starts a silo that died.</summary>
    /// <param name="silo">The silo.</param>
    /// <returns>Its start.</returns>
    public Task Restart(SimulatedSilo silo) => _run.StartSilo(silo);
}
