using Cloud.L1.Contracts;
using Orleans.Storage;

namespace Cloud.Migrations.Clusters;

/// <summary>The grain states of a rollup in the database that its processes share.</summary>
/// <param name="Rollup">The rollup.</param>
/// <param name="Contract">Its contract.</param>
/// <param name="Provider">Orleans' own provider, in which earlier releases have kept all states.</param>
/// <param name="Table">Where this release keeps slashing-protection records; null for the provider.</param>
/// <param name="ListLedgers">Gives the keys of the grains that have such a record in the provider.</param>
/// <param name="OnLoss">Stores that signatures may be lost, so that the keys sit out.</param>
internal sealed record ClusterStates(
    Address Rollup,
    IRollupContract Contract,
    IGrainStorage Provider,
    IGrainStorage? Table,
    Func<CancellationToken, Task<List<string>>> ListLedgers,
    Func<string, Task> OnLoss)
{
    /// <summary>Otherwise a state whose key names no rollup is that of another rollup in the same database.</summary>
    internal bool BeganInFormat1 => Contract.Version == 1;
}
