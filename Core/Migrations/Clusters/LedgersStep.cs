using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Orleans.Storage;

namespace Cloud.Migrations.Clusters;

/// <summary>Moves slashing-protection records to where this release keeps them.</summary>
/// <remarks>
/// A move closes the old record and then adds the new one, both on a condition. So the versions of a record form one
/// line, also while a process of an earlier release still signs.
/// </remarks>
internal static class LedgersStep
{
    // An earlier release signs a few times a second, and each of its writes makes one attempt fail.
    private const int Attempts = 16;

    /// <summary>The keys of format 1 name no rollup.</summary>
    internal static async Task NameAsync(ClusterStates cluster, Action<double> progress, CancellationToken token)
    {
        List<string> keys = cluster.BeganInFormat1 ? await cluster.ListLedgers(token) : [];
        foreach ((int done, string key) in keys.Index())
        {
            progress((double)done / keys.Count);
            if (Address.TryParse(key, null, out Address validator))
            {
                await MoveAsync(cluster, key, cluster.Provider, GrainKeys.Of(cluster.Rollup, validator));
            }
        }
    }

    /// <summary>On Azure a record is a blob up to format 3, and later until its key signs.</summary>
    internal static async Task TabulateAsync(ClusterStates cluster, Action<double> progress, CancellationToken token)
    {
        List<string> keys = cluster.Table is null ? [] : await cluster.ListLedgers(token);
        foreach ((int done, string key) in keys.Index())
        {
            progress((double)done / keys.Count);
            if (GrainKeys.TryReadValidator(key, out Address rollup, out _) && rollup == cluster.Rollup)
            {
                await MoveAsync(cluster, key, cluster.Table!, key);
            }
        }
    }

    private static async Task MoveAsync(ClusterStates cluster, string oldKey, IGrainStorage target, string newKey)
    {
        (GrainId from, GrainId to) = (GrainId.Create("validator", oldKey), GrainId.Create("validator", newKey));
        for (int attempt = 1; ; attempt++)
        {
            (GrainState<LedgerState> old, GrainState<LedgerState> moved) = (new(), new());
            await cluster.Provider.ReadStateAsync(GrainStates.Ledger, from, old);
            await target.ReadStateAsync(GrainStates.Ledger, to, moved);
            if (!old.RecordExists || moved.RecordExists)
            {
                return;
            }

            ulong[] watermarks = [.. old.State!.Watermarks.SkipWhile(static slot => slot == ulong.MaxValue)];
            moved.State = old.State with { Watermarks = watermarks };
            try
            {
                if (watermarks.Length < old.State.Watermarks.Length)
                {
                    // An interrupted move looks the same as a new record that was lost, with all that was signed since.
                    await cluster.OnLoss($"the record of {newKey} was closed, and its successor is missing");
                }
                else
                {
                    old.State = old.State.Closed();
                    await cluster.Provider.WriteStateAsync(GrainStates.Ledger, from, old);
                }

                await target.WriteStateAsync(GrainStates.Ledger, to, moved);
                return;
            }
            catch (InconsistentStateException) when (attempt < Attempts)
            {
                // The next attempt reads what the other process has written.
            }
        }
    }
}
