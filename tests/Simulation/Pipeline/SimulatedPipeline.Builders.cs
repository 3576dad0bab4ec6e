using Cloud.Execution.Ordering;
using Cloud.Replica.Node;
using Cloud.Simulation.Scheduling;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Pipeline;

/// <content>The external builders of the silos.</content>
public sealed partial class SimulatedPipeline
{
    /// <summary>How many chunks each side ordered, and how often each fault of a builder was found.</summary>
    public SortedDictionary<string, long> BuilderCounts { get; } = new(StringComparer.Ordinal);

    private ExternalBuilder? NewBuilder(IServiceProvider services) => !Setup.HasBuilder ? null
        : new(BuilderMode.Enabled, Setup.Budgets.FlashblockInterval, services.GetRequiredService<TimeProvider>())
        {
            Built = (_, _, by) => CountBuilder($"chunks built by {by}"),
            Refused = (fault, _) => CountBuilder($"builder faults {fault.Name}"),
        };

    private void StartBuilder(int silo, ReplicaNode replica, IServiceProvider services)
    {
        if (replica.Builder is not null)
        {
            Random random = new(unchecked((int)SeededRandom.SeedOf(Seed, "builder", silo)));
            _ = new FaultyBuilder(replica, random, services.GetRequiredService<TimeProvider>()).RunAsync();
        }
    }

    private void CountBuilder(string name) => BuilderCounts[name] = BuilderCounts.GetValueOrDefault(name) + 1;
}
