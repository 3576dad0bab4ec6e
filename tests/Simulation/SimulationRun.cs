using Cloud.Consensus.Cluster;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Runtime;
using Cloud.Simulation.Scheduling;
using Cloud.Simulation.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Streams;
using Orleans.Timers;

namespace Cloud.Simulation;

/// <summary>One run of a scenario, on the thread that makes it: starts the cluster, lets one thing happen after the other, looks at the invariants, ends.</summary>
internal sealed class SimulationRun
{
    private readonly SimulationOptions _options;
    private readonly RunRecord _record;
    private readonly SimulatedScheduler _scheduler;
    private readonly Cluster[] _clusters;
    private readonly SiloFailures[] _failures;
    private readonly SimulatedProcess _clock;
    private readonly SimulatedSilo[] _silos;
    private readonly OutsideClient[] _clients;
    private readonly SimulationContext _context;
    private readonly List<(string Name, Func<string?> Check)> _invariants = [];
    private (string Invariant, string Detail)? _broken;
    private Exception? _failure;

    public SimulationRun(ulong seed, SimulationOptions options)
    {
        (Seed, _options) = (seed, options);
        _record = new RunRecord(options.TrailLength);
        _scheduler = new SimulatedScheduler(seed, options.RandomOrder, _record);
        Faults = new FaultPlan(seed, options.Faults, options.OnlyFaults, _record);
        Time = new SimulatedTime(_scheduler, options.Start, TimeSpan.Zero);
        _clusters =
        [
            .. Enumerable.Range(0, Enumerable.Range(0, options.Silos).Max(options.ClusterOf) + 1)
                .Select(number => new Cluster(seed + ((ulong)number << 48), options, _scheduler, Faults, _record)),
        ];
        _failures = Array.ConvertAll(_clusters, cluster => new SiloFailures(cluster, Note, RestartEvicted));
        _clock = NewProcess("clock");
        _silos = [.. Enumerable.Range(0, options.Silos).Select(static number => new SimulatedSilo(number))];
        _clients = Array.ConvertAll(_clusters, cluster => new OutsideClient(cluster, ClientServices(cluster)));
        _context = new SimulationContext(this, _silos);
    }

    public ulong Seed { get; }

    public FaultPlan Faults { get; }

    public TimeProvider Time { get; }

    public IClusterClient Client => _clients[0].GrainFactory;

    public IReadOnlyList<Cluster> Clusters => _clusters;

    public SimulationOutcome Run(Func<SimulationContext, Task> scenario)
    {
        _scheduler.Watch.Begin();
        Task end = Start("scenario", async () =>
        {
            foreach (SimulatedSilo silo in _silos)
            {
                await StartSilo(silo);
            }

            await scenario(_context);
        });
        SimulationOutcome? outcome = null;
        while (outcome is null)
        {
            if (_scheduler.RunNext(_clock))
            {
                InjectDeaths();
                outcome = Look(end);
            }
            else
            {
                outcome = Look(end) ?? new SimulationOutcome.Unfinished(Report(hasTrail: true), "anything: nothing is left to happen");
            }
        }

        // A request that still runs may wait for something on another thread.
        bool isSuspicious = _silos.Any(static silo => silo.IsAlive && silo.Runtime!.Activations.Any(static activation => activation.IsExecuting));
        _scheduler.Watch.End(isSuspicious);
        outcome = _scheduler.Watch.Escape is { } escape ? new SimulationOutcome.Escaped(Report(hasTrail: true), escape) : outcome;
        foreach (SimulatedSilo silo in _silos)
        {
            KillSilo(silo);
            DeclareDeadIfCrashed(silo);
        }

        return outcome;
    }

    public Task Start(string name, Func<Task> body, int cluster = 0) => NewProcess(name, cluster).Start(body);

    public void AddInvariant(string name, Func<string?> check) => _invariants.Add((name, check));

    public void Break(string invariant, string detail) => _broken ??= (invariant, detail);

    public void Note(string text) => _record.Add(RecordKind.Note, text);

    public Activation? FindActivation(GrainId grain) =>
        _clusters.Select(cluster => cluster.Directory.Find(grain)).FirstOrDefault(static found => found is not null);

    /// <summary>The directory forgets an activation, which lives on.</summary>
    public void Split(Activation activation) => activation.Silo.Cluster.Directory.Lose(activation, Faults.Rates.SplitTime);

    public void KillSilo(SimulatedSilo silo)
    {
        if (silo.IsAlive)
        {
            silo.IsAlive = false;
            if (_options.DetectsFailures && !silo.IsDeclaredDead)
            {
                FailuresOf(silo).Crash(silo.Runtime!);
            }
            else
            {
                silo.Runtime!.Die();
            }
        }
    }

    public void PauseSilo(SimulatedSilo silo, TimeSpan time) => FailuresOf(silo).Pause(silo.Runtime!, time);

    public Task StartSilo(SimulatedSilo silo)
    {
        if (silo.IsAlive)
        {
            return Task.CompletedTask;
        }

        // A new process at an address ends the membership of the one before.
        DeclareDeadIfCrashed(silo);
        silo.IsAlive = true;
        silo.ClockSkew = SkewOf(silo);
        ServiceProvider provider = silo.Provider = SiloServices(silo).BuildServiceProvider();
        silo.Runtime = provider.GetRequiredService<SiloRuntime>();
        TaskCompletionSource started = new();
        silo.Runtime.System.Post(new Action(async () =>
        {
            try
            {
                await silo.Runtime.StartAsync();
                foreach (IHostedService service in provider.GetServices<IHostedService>())
                {
                    await service.StartAsync(CancellationToken.None);
                }

                started.SetResult();
            }
            catch (Exception exception)
            {
                Fail(exception);
                started.SetException(exception);
            }
        }));
        return started.Task;
    }

    private void DeclareDeadIfCrashed(SimulatedSilo silo)
    {
        if (silo.Runtime is { HasCrashed: true } crashed)
        {
            FailuresOf(silo).DeclareDead(crashed);
        }
    }

    private void RestartEvicted(SiloRuntime evicted)
    {
        if (Array.Find(_silos, silo => silo.IsAlive && silo.Runtime == evicted) is { } found)
        {
            KillSilo(found);
            _scheduler.Add(_scheduler.Now + TimeSpan.TicksPerSecond, new Restart(this, found));
        }
    }

    private SiloFailures FailuresOf(SimulatedSilo silo) => _failures[_options.ClusterOf(silo.Number)];

    private SimulatedProcess NewProcess(string name, int cluster = 0) =>
        new(_scheduler, name, () => _clients[cluster], Fail);

    private void Fail(Exception exception) => _failure ??= exception;

    private ServiceProvider ClientServices(Cluster cluster)
    {
        ServiceCollection services = new();
        services.AddLogging();
        services.AddSingleton(Time);
        services.AddKeyedSingleton<IStreamProvider>(KeyedService.AnyKey, (_, name) => new SimulatedStreamProvider((string)name!, cluster));
        return services.BuildServiceProvider();
    }

    private ServiceCollection SiloServices(SimulatedSilo silo)
    {
        ServiceCollection services = new();
        services.AddLogging();
        services.AddOptions();
        services.AddSingleton<TimeProvider>(new SimulatedTime(_scheduler, _options.Start, silo.ClockSkew));
        services.AddSingleton(_context);
        Cluster cluster = _clusters[_options.ClusterOf(silo.Number)];
        services.AddSingleton(provider => new SiloRuntime(cluster, provider, silo.Number));
        services.AddSingleton<ILocalSiloDetails>(static provider => provider.GetRequiredService<SiloRuntime>());
        services.AddSingleton<IGrainFactory>(static provider => new GrainFactory(provider));
        services.AddSingleton<GrainRuntime>();
        services.AddSingleton<IGrainRuntime>(static provider => provider.GetRequiredService<GrainRuntime>());
        services.AddSingleton<ITimerRegistry>(static provider => provider.GetRequiredService<GrainRuntime>());
        if (_options.DetectsFailures)
        {
            services.AddSingleton(FailuresOf(silo)).AddSingleton<SiloMembership>();
            services.AddSingleton<IDepartures>(static provider => provider.GetRequiredService<SiloMembership>());
            services.AddSingleton<IDeathNotices>(static provider => provider.GetRequiredService<SiloMembership>());
        }

        OrleansServices.AddTo(services);
        _options.ConfigureSilo?.Invoke(silo.Number, new SiloBuilder(services));
        return services;
    }

    private TimeSpan SkewOf(SimulatedSilo silo)
    {
        TimeSpan most = Faults.Rates.MaxClockSkew;
        return _options.ClockSkewOf is { } given ? given(silo.Number)
            : most > TimeSpan.Zero && Faults.Decide(FaultKind.SkewClock, 1, $"the clock of silo {silo.Number}", out ulong amount)
                ? TimeSpan.FromTicks(FaultPlan.Part(amount, most * 2) - most.Ticks)
                : TimeSpan.Zero;
    }

    private void InjectDeaths()
    {
        SimulationFaults rates = Faults.Rates;
        if (Faults.Decide(FaultKind.KillActivation, rates.KillActivation, "an activation", out ulong amount) && Pick(amount) is { } victim)
        {
            Note($"killed {victim}");
            _clock.RunNow(static victim => ((Activation)victim!).Die(), victim);
        }

        if (Faults.Decide(FaultKind.SplitActivation, rates.SplitActivation, "an activation", out amount) && Pick(amount) is { } split)
        {
            Note($"split {split}");
            Split(split);
        }

        if (Faults.Decide(FaultKind.KillSilo, rates.KillSilo, "a silo", out amount))
        {
            SimulatedSilo[] alive = Members();
            if (alive.Length > (rates.KillsLastSilo ? 0 : 1))
            {
                SimulatedSilo silo = alive[amount % (ulong)alive.Length];
                Note($"killed silo {silo.Number}");
                _clock.RunNow(_ => KillSilo(silo), null);
                _scheduler.Add(_scheduler.Now + FaultPlan.Part(SeededRandom.Mix(amount), rates.MaxSiloDownTime), new Restart(this, silo));
            }
        }

        if (Faults.Decide(FaultKind.PauseSilo, rates.PauseSilo, "a silo", out amount) && Members() is [_, ..] members)
        {
            SimulatedSilo silo = members[amount % (ulong)members.Length];
            Note($"paused silo {silo.Number}");
            PauseSilo(silo, TimeSpan.FromTicks(FaultPlan.Part(SeededRandom.Mix(amount), rates.MaxSiloPause)));
        }
    }

    private SimulatedSilo[] Members() => Array.FindAll(_silos, static silo => silo.IsAlive && silo.Runtime!.IsActive);

    private Activation? Pick(ulong amount)
    {
        Activation[] all = [.. _silos.Where(static silo => silo.IsAlive).SelectMany(static silo => silo.Runtime!.Activations)];
        return all.Length == 0 ? null : all[amount % (ulong)all.Length];
    }

    /// <summary>Whether the run is over, and how it ended.</summary>
    private SimulationOutcome? Look(Task end)
    {
        if (_scheduler.Watch.Escape is { } escape)
        {
            return new SimulationOutcome.Escaped(Report(hasTrail: true), escape);
        }

        foreach ((string name, Func<string?> check) in _invariants)
        {
            if (_broken is null && check() is { } detail)
            {
                _broken = (name, detail);
            }
        }

        return _broken is { } broken ? new SimulationOutcome.Broken(Report(hasTrail: true), broken.Invariant, broken.Detail)
            : _failure is not null ? new SimulationOutcome.Failed(Report(hasTrail: true), _failure)
            : end.IsCompleted ? new SimulationOutcome.Passed(Report(hasTrail: false))
            : _record.Step >= _options.MaxSteps ? new SimulationOutcome.Unfinished(Report(hasTrail: true), $"{_options.MaxSteps} steps")
            : _record.Now > _options.MaxTime.Ticks ? new SimulationOutcome.Unfinished(Report(hasTrail: true), $"{_options.MaxTime} of simulated time")
            : null;
    }

    private SimulationReport Report(bool hasTrail) =>
        new(Seed, _record.Hash, _record.Step, TimeSpan.FromTicks(_record.Now), [.. Faults.Injected], hasTrail ? _record.Trail() : []);

    private sealed class SiloBuilder(IServiceCollection services) : ISiloBuilder
    {
        public IServiceCollection Services => services;

        public IConfiguration Configuration { get; } = new ConfigurationBuilder().Build();
    }

    private sealed class Restart(SimulationRun run, SimulatedSilo silo) : SimulatedEvent
    {
        public override ulong Label => (ulong)silo.Number + 1;

        public override void Run()
        {
            _ = run.StartSilo(silo);
        }

        public override string ToString() => $"restart of silo {silo.Number}";
    }
}
