using Cloud.Protocol.Primitives;
using Orleans.Storage;

namespace Cloud.Migrations.Clusters;

/// <summary>The grain states of a rollup in the database that its processes share.</summary>
/// <param name="Rollup">The rollup.</param>
/// <param name="Provider">Orleans' own provider, in which earlier releases have kept all states.</param>
/// <param name="Ledgers">Where this release keeps slashing-protection records; it may be the provider.</param>
/// <param name="ListLedgers">Gives the keys of the grains that have such a record in the provider.</param>
internal sealed record ClusterStates(
    Address Rollup,
    IGrainStorage Provider,
    IGrainStorage Ledgers,
    Func<CancellationToken, Task<List<string>>> ListLedgers);
