using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Protocol.Primitives;
using Orleans.Storage;

namespace Cloud.Migrations.Clusters;

/// <summary>Moves each slashing-protection record to where this release keeps it.</summary>
/// <remarks>
/// The keys of format 1 name no rollup. On Azure a record is a blob up to format 3, and later until its key signs. A
/// move adds the new record and then closes the old one, so a crash between them loses nothing.
/// </remarks>
internal static class LedgersStep
{
    /// <summary>Releases before format 4 read no format number. They sign nothing below these watermarks.</summary>
    private static readonly ulong[] Closed = [.. Enumerable.Repeat(ulong.MaxValue, 8)];

    // A conflict means that another process has added or closed the record, and each happens once.
    private const int Attempts = 4;

    internal static async Task RunAsync(ClusterStates cluster, Action<double> progress, CancellationToken token)
    {
        // Keys that name the rollup are longer. They come first, since their records are newer.
        string[] keys = [.. (await cluster.ListLedgers(token)).OrderByDescending(static key => key.Length)];
        foreach ((int done, string key) in keys.Index())
        {
            progress((double)done / keys.Length);
            string named =
                Address.TryParse(key, null, out Address validator) ? GrainKeys.Of(cluster.Rollup, validator) : key;
            bool isOwn = GrainKeys.TryReadValidator(named, out Address rollup, out _) && rollup == cluster.Rollup;
            if (isOwn && (named != key || cluster.Ledgers != cluster.Provider))
            {
                await MoveAsync(cluster, GrainId.Create("validator", key), GrainId.Create("validator", named));
            }
        }
    }

    private static async Task MoveAsync(ClusterStates cluster, GrainId from, GrainId to)
    {
        // The record that this run has added. Any other may hold newer signatures, and is never replaced.
        GrainState<LedgerState>? added = null;
        for (int attempt = 1; ; attempt++)
        {
            (GrainState<LedgerState> old, GrainState<LedgerState> moved) = (new(), added ?? new());
            await cluster.Provider.ReadStateAsync(GrainStates.Ledger, from, old);

            // A closed record without a new one may be stale. A key without a record sits out, which is safe.
            if (!old.RecordExists || old.State!.Watermarks[0] == ulong.MaxValue)
            {
                return;
            }

            try
            {
                if (added is null)
                {
                    await cluster.Ledgers.ReadStateAsync(GrainStates.Ledger, to, moved);
                }

                if (added is not null || !moved.RecordExists)
                {
                    moved.State = old.State;
                    await cluster.Ledgers.WriteStateAsync(GrainStates.Ledger, to, moved);
                    added = moved;
                }

                old.State = old.State with { Watermarks = [.. Closed, .. old.State.Watermarks] };
                await cluster.Provider.WriteStateAsync(GrainStates.Ledger, from, old);
                return;
            }
            catch (InconsistentStateException) when (attempt < Attempts)
            {
                // The next attempt reads what the other process has written.
            }
        }
    }
}
