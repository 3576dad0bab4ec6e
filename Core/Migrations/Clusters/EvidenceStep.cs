using Cloud.Grains.Faults;
using Cloud.Grains.Interfaces;
using Cloud.Grains.State;
using Orleans.Storage;

namespace Cloud.Migrations.Clusters;

/// <summary>Format 1 has the slasher's evidence under a key that names no rollup.</summary>
internal static class EvidenceStep
{
    internal static async Task RunAsync(ClusterStates cluster, Action<double> progress, CancellationToken token)
    {
        if (!cluster.BeganInFormat1)
        {
            return;
        }

        progress(0);
        GrainId named = GrainId.Create("slasher", GrainKeys.Of(cluster.Rollup));
        (GrainState<SlasherState> old, GrainState<SlasherState> moved) = (new(), new());
        await cluster.Provider.ReadStateAsync(GrainStates.Faults, GrainId.Create("slasher", "rollup"), old);
        await cluster.Provider.ReadStateAsync(GrainStates.Faults, named, moved);
        if (!old.RecordExists || moved.RecordExists)
        {
            return;
        }

        token.ThrowIfCancellationRequested();
        try
        {
            moved.State = old.State;
            await cluster.Provider.WriteStateAsync(GrainStates.Faults, named, moved);
        }
        catch (InconsistentStateException)
        {
            // Another process has just done the same.
        }
    }
}
