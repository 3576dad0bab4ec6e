using Cloud.Migrations.Clusters;
using Cloud.Storage;

namespace Cloud.Migrations;

/// <summary>Brings a cluster's database to this release's format, before a process of this release joins.</summary>
/// <remarks>Every write has a condition, so a run can be repeated after a crash, and several can overlap.</remarks>
internal static class ClusterMigration
{
    private static readonly (string Name, Func<ClusterStates, Action<double>, CancellationToken, Task> Run)[] Steps =
    [
        ("naming the rollup in the slashing-protection records", LedgersStep.NameAsync),
        ("naming the rollup in the evidence", EvidenceStep.RunAsync),
        ("moving the slashing-protection records into the table", LedgersStep.TabulateAsync),
    ];

    /// <param name="cluster">The database.</param>
    /// <param name="say">Told of the progress.</param>
    /// <param name="token">Ends the run.</param>
    internal static async Task RunAsync(ClusterStates cluster, Action<string> say, CancellationToken token)
    {
        foreach ((string name, Func<ClusterStates, Action<double>, CancellationToken, Task> run) in Steps)
        {
            await run(cluster, MigrationProgress.Of(name, say), token);
        }

        say($"migration: the cluster's database has format {StoredFormat.Number}");
    }
}
