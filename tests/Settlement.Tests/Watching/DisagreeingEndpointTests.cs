using System.Diagnostics;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>Two anvils begin with the same block 0. One is L1, and the other leaves it.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class DisagreeingEndpointTests : IAsyncLifetime
{
    private static readonly string[] Arguments = ["--slots-in-an-epoch", "1", "--timestamp", "1700000000"];
    private static readonly WatcherOptions Options = new() { Rollup = Anvil.Rich, GenesisHash = default };

    private readonly SteppedTime _time = new();
    private AnvilProcess _true = null!;
    private AnvilProcess _other = null!;
    private L1Front _twin = null!;
    private FailoverJsonRpc? _rpc;
    private RollupWatcher _watcher = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _true = await AnvilProcess.StartAsync(Arguments, Cancel);
        _other = await AnvilProcess.StartAsync(Arguments, Cancel);
        _twin = await L1Front.StartAsync(_other.Address);
        foreach (AnvilProcess each in (AnvilProcess[])[_true, _other])
        {
            await each.AskAsync("evm_mine", [_time.Seconds], Cancel);
        }

        Assert.Equal(await HeadOfAsync(_true), await HeadOfAsync(_other));
        await _other.AskAsync("anvil_setCoinbase", [$"{Anvil.Rich}"], Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _rpc?.Dispose();
        await _twin.DisposeAsync();
        await _true.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task A_spare_endpoint_on_another_chain_is_named_with_the_first_and_not_followed()
    {
        await _other.AskAsync("evm_mine", [_time.Seconds], Cancel);
        await _true.AskAsync("evm_mine", [_time.Seconds], Cancel);
        Connect(_true.Address, _other.Address);
        await FollowsAsync(_true);

        ulong start = _time.Seconds;
        await UntilAsync(() => FaultOf(1)?.Contains("another block 2", StringComparison.Ordinal) == true);

        Assert.True(_time.Seconds - start > 60, "a fork at the tip raises the alarm");
        Assert.Contains($":{_true.Address.Port}", FaultOf(1), StringComparison.Ordinal);
        Assert.Equal(await HeadOfAsync(_true), _watcher.Head);
    }

    [Fact]
    public async Task Two_endpoints_that_are_stuck_at_one_block_do_not_hold_the_node()
    {
        await _other.AskAsync("evm_mine", [_time.Seconds], Cancel);
        Connect(_other.Address, _twin.Address, _true.Address);
        await FollowsAsync(_other);

        await _true.AskAsync("anvil_mine", [5, 1], Cancel);
        await _true.AskAsync("evm_mine", [_time.Seconds], Cancel);

        await FollowsAsync(_true);
        ulong end = _time.Seconds + 150;
        await UntilAsync(() => _time.Seconds > end);
        Assert.DoesNotContain("another block", FaultOf(2) ?? "", StringComparison.Ordinal);
    }

    private static async Task<L1Block> HeadOfAsync(AnvilProcess chain) =>
        (await new L1Client(chain.Rpc).GetBlockAsync(BlockTag.Latest, Cancel)).Require()!;

    private void Connect(params Uri[] endpoints)
    {
        _rpc = FailoverJsonRpc.Connect(endpoints, _time, new L1Options { LongestWait = default });
        _watcher = new RollupWatcher(new L1Client(_rpc), Options);
    }

    private string? FaultOf(int endpoint) => _rpc!.Report(default)[endpoint].Fault;

    private async Task FollowsAsync(AnvilProcess chain)
    {
        L1Block head = await HeadOfAsync(chain);
        _time.Shift += TimeSpan.FromSeconds(6);
        await UntilAsync(() => _watcher.View?.Head == head);
    }

    /// <summary>Polls, with some seconds before each poll. Endpoints are compared beside the calls.</summary>
    private async Task UntilAsync(Func<bool> isDone)
    {
        for (long start = Stopwatch.GetTimestamp(); !isDone(); await Task.Delay(20, Cancel))
        {
            Assert.True(
                Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(30),
                $"at block {_watcher.Head?.Number} of {_rpc!.Endpoint}: {_watcher.Problem}");
            _time.Shift += TimeSpan.FromSeconds(3);
            await _watcher.PollAsync(Cancel);
        }
    }

    /// <summary>Its clock moves only when told, and its timers, which are time-outs, never fire.</summary>
    private sealed class SteppedTime : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public ulong Seconds => (ulong)GetUtcNow().ToUnixTimeSeconds();

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(1_700_100_000) + Shift;

        public override long GetTimestamp() => Shift.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
