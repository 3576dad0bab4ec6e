using Cloud.Settlement.Rollups;
using Cloud.Tests;

namespace Cloud.Settlement.Tests;

internal static class RollupL1Extensions
{
    /// <summary>Follows L1 and publishes until the token ends it, as a node does.</summary>
    public static async Task RunAsync(this RollupL1 l1, CancellationToken stop)
    {
        await TestDuties.RunAsync(l1.Loops(), stop);
        l1.Watcher.HasLoop = false;
    }
}
