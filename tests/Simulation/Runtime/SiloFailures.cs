using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation.Runtime;

/// <summary>Crashes and pauses of silos that nobody knows of until a failure detector finds them.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="note">Writes to the run's trail.</param>
/// <param name="restart">Ends and restarts the process of a silo that has learnt that it was declared dead.</param>
internal sealed class SiloFailures(Cluster cluster, Action<string> note, Action<SiloRuntime> restart)
{
    /// <summary>After this time Orleans' own probes have found a crash, if the product's detector has not.</summary>
    private static readonly TimeSpan RuntimeProbes = TimeSpan.FromSeconds(10);

    /// <summary>How long a silo runs on after it was declared dead.</summary>
    private static readonly TimeSpan UntilExit = TimeSpan.FromMilliseconds(500);

    /// <summary>The process is gone. Its grains stay in the directory, and calls to them are refused.</summary>
    public void Crash(SiloRuntime silo)
    {
        silo.Crash();
        After(RuntimeProbes, "the runtime's probes", () => DeclareDead(silo));
    }

    /// <summary>The process runs nothing for a time, while its clock goes on and its calls queue up.</summary>
    public void Pause(SiloRuntime silo, TimeSpan time)
    {
        if (silo.IsPaused)
        {
            return;
        }

        silo.Pause();
        After(time, $"end of the pause of {silo}", () =>
        {
            silo.Resume();
            ExitIfDead(silo);
        });
    }

    /// <summary>The silo's grains may wake elsewhere, also while its process lives. All others hear of it.</summary>
    public void DeclareDead(SiloRuntime silo)
    {
        if (silo.IsDeclaredDead)
        {
            return;
        }

        note($"declared {silo} dead");
        silo.Evict();
        if (silo.HasCrashed)
        {
            silo.Die();
        }

        ExitIfDead(silo);
        foreach (SiloRuntime other in cluster.ActiveSilos)
        {
            other.System.Post(new Action(() => other.OnDeath?.Invoke(silo.Name)));
        }
    }

    private void ExitIfDead(SiloRuntime silo)
    {
        if (silo is { IsDeclaredDead: true, IsPaused: false })
        {
            After(UntilExit, $"exit of {silo}", () => restart(silo));
        }
    }

    private void After(TimeSpan time, string name, Action action) =>
        cluster.Scheduler.Add(cluster.Scheduler.Now + time.Ticks, new Later(name, action));

    private sealed class Later(string name, Action action) : SimulatedEvent
    {
        public override ulong Label => StableHash.ComputeHash(name);

        public override void Run() => action();

        public override string ToString() => name;
    }
}
