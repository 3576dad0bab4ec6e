using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;

namespace Cloud.Silo.Hosting;

/// <summary>Says how far a chain is that comes back from L1.</summary>
internal static class RebuildProgress
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    internal static async Task ShowAsync(RollupL1 l1, ReplicaNode replica, Action<string> say, CancellationToken cancellationToken)
    {
        ulong last = 0;
        ulong left = 0;
        using PeriodicTimer timer = new(Interval);
        while (l1.View is null || replica.View.Tips.Checkpointed.Number == 0 || l1.LastReadBack > last)
        {
            if (l1.HistoryLeft > 0 && l1.HistoryLeft != left)
            {
                left = l1.HistoryLeft;
                say($"reading the rollup's history on L1: {left} blocks are left");
            }
            else if (l1.LastReadBack > last)
            {
                last = l1.LastReadBack;
                say($"rebuilding the chain from L1: checkpoint {last} of {l1.View?.State.Pending.Number}");
            }

            await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
