namespace Cloud.Simulation.Tests.Contracts;

/// <summary>A behaviour of Orleans that the product's grains rely on. Each is tried on Orleans and in the simulation, which is a model of it.</summary>
public abstract class ContractTest(OrleansCluster orleans)
{
    private const ulong Seeds = 20;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Both runtimes.</summary>
    public static TheoryData<GrainRuntimeKind> Both { get; } = new(Enum.GetValues<GrainRuntimeKind>());

    private protected async Task Holds(GrainRuntimeKind runtime, Func<ContractWorld, Task> contract)
    {
        if (runtime == GrainRuntimeKind.Orleans)
        {
            ContractWorld world = new(await orleans.GetClientAsync(), time =>
            {
                (orleans.Time ?? throw new InvalidOperationException("Time passes by itself here.")).Advance(time);
                return Task.CompletedTask;
            });
            Task trial = contract(world);
            await trial.WaitAsync(Deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.True(trial.IsCompleted, $"Not over within {Deadline}; noted: {string.Join(" | ", world.Stage.Notes)}");
            await trial;
            return;
        }

        SimulationOptions options = new()
        {
            Silos = 1,
            ConfigureSilo = static (_, silo) => silo.AddSimulatedGrainStorage().AddSimulatedStreams(ContractWorld.Streams),
        };
        for (ulong seed = 1; seed <= Seeds; seed++)
        {
            SimulationOutcome outcome = SimulatedCluster.Run(seed, options, context => contract(new ContractWorld(context.Client, time => context.Delay(time))));
            Assert.True(outcome.HasPassed, outcome.Describe());
        }
    }
}
