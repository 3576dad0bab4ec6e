using System.Runtime.ExceptionServices;
using Cloud.Duties;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Rollups;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Drives the parts that a node's duties drive in the product.</summary>
internal static class WithoutNode
{
    /// <summary>Follows L1 and publishes. It ends with the token, or with the first exception.</summary>
    public static async Task RunAsync(this RollupL1 l1, CancellationToken token)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        Exception? first = null;
        DutyRunner runner = LoneRunner.Of(TimeProvider.System, (_, exception) =>
        {
            Interlocked.CompareExchange(ref first, exception, null);
            end.Cancel();
        });
        await runner.RepeatAllAsync(l1.Loops(), TimeProvider.System, end.Token);
        l1.Watcher.HasLoop = false;
        if (first is not null)
        {
            ExceptionDispatchInfo.Throw(first);
        }
    }

    /// <summary>Looks at the head once.</summary>
    public static Task<L1HeadChange> PollAsync(this L1HeadTracker tracker, CancellationToken token) =>
        tracker.PollAsync(0, ulong.MaxValue, DateTimeOffset.MaxValue, token);

    /// <summary>Learns from a follower, and then ticks with its view of L1.</summary>
    public static async Task<(ulong Number, SenderOutcome Outcome)?> TickAsync(
        this OutputProposer proposer, Follower follower, CancellationToken token)
    {
        proposer.Learn(follower, []);
        return follower.View is { } view ? await proposer.TickAsync(view, token) : null;
    }
}
