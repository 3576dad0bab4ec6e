using System.Diagnostics;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>Two anvils begin with the same block 0. One is L1, and the other makes up blocks.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ForgedChainTests : IAsyncLifetime
{
    private static readonly string[] Arguments = ["--slots-in-an-epoch", "1", "--timestamp", "1700000000"];
    private static readonly WatcherOptions Options = new() { Rollup = Anvil.Rich, GenesisHash = default };

    private readonly SteppedTime _time = new();
    private AnvilProcess _true = null!;
    private AnvilProcess _forged = null!;
    private L1Front _twin = null!;
    private FailoverJsonRpc? _rpc;
    private RollupWatcher _watcher = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _true = await AnvilProcess.StartAsync(Arguments, Cancel);
        _forged = await AnvilProcess.StartAsync(Arguments, Cancel);
        _twin = await L1Front.StartAsync(_true.Address);
        foreach (AnvilProcess each in (AnvilProcess[])[_true, _forged])
        {
            await each.AskAsync("evm_mine", [_time.Seconds], Cancel);
        }

        Assert.Equal(await HeadOfAsync(_true), await HeadOfAsync(_forged));
        await _forged.AskAsync("anvil_setCoinbase", [$"{Anvil.Rich}"], Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _rpc?.Dispose();
        await _twin.DisposeAsync();
        await _true.DisposeAsync();
        await _forged.DisposeAsync();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(20)]
    [InlineData(110)]
    public async Task The_node_returns_from_a_forged_chain_that_was_called_final_and_names_its_endpoint(int blocks)
    {
        Connect(_true.Address, _forged.Address);
        await FollowsAsync(_true);
        await _forged.AskAsync("anvil_mine", [blocks, 0], Cancel);
        await FollowsAsync(_forged);
        Assert.True(_watcher.Finalized?.Number > 1);

        await _true.AskAsync("evm_mine", [_time.Seconds], Cancel);

        await FollowsAsync(_true, step: 0);
        Assert.False(_watcher.Finalized?.Number > 1);
        await UntilAsync(() => FaultOf(1)?.Contains("another block 2", StringComparison.Ordinal) == true);
        Assert.Contains($":{_true.Address.Port}", FaultOf(1), StringComparison.Ordinal);

        // The next pause of L1 is no second chance.
        await StaysAsync(_true);
    }

    [Fact]
    public async Task One_endpoint_that_is_ahead_does_not_overrule_two_that_agree_and_pause()
    {
        Connect(_true.Address, _forged.Address, _twin.Address);
        await FollowsAsync(_true);
        await _forged.AskAsync("anvil_mine", [20, 0], Cancel);
        await StaysAsync(_true);
    }

    [Fact]
    public async Task Two_endpoints_that_agree_overrule_the_first()
    {
        await _forged.AskAsync("anvil_mine", [5, 0], Cancel);
        await _true.AskAsync("evm_mine", [_time.Seconds], Cancel);
        Connect(_forged.Address, _true.Address, _twin.Address);

        await FollowsAsync(_true);

        await UntilAsync(() => FaultOf(0)?.Contains("another block 2", StringComparison.Ordinal) == true);
        Assert.Equal((null, null), (FaultOf(1), FaultOf(2)));
    }

    private static async Task<L1Block> HeadOfAsync(AnvilProcess chain) =>
        (await new L1Client(chain.Rpc).GetBlockAsync(BlockTag.Latest, Cancel)).Require()!;

    private void Connect(params Uri[] endpoints)
    {
        _rpc = FailoverJsonRpc.Connect(endpoints, _time, new L1Options { LongestWait = default });
        _watcher = new RollupWatcher(new L1Client(_rpc), Options);
    }

    private string? FaultOf(int endpoint) => _rpc!.Report(default)[endpoint].Fault;

    private async Task FollowsAsync(AnvilProcess chain, int step = 1)
    {
        L1Block head = await HeadOfAsync(chain);
        _time.Shift += TimeSpan.FromSeconds(6);
        await UntilAsync(() => _watcher.View?.Head == head, step);
    }

    private async Task StaysAsync(AnvilProcess chain)
    {
        (L1Block head, ulong end) = (await HeadOfAsync(chain), _time.Seconds + 50);
        await UntilAsync(() =>
        {
            Assert.Equal(head, _watcher.Head);
            return _time.Seconds > end;
        });
    }

    /// <summary>Polls, with some seconds before each poll. Endpoints are compared beside the calls.</summary>
    private async Task UntilAsync(Func<bool> isDone, int step = 1)
    {
        for (long start = Stopwatch.GetTimestamp(); !isDone(); await Task.Delay(20, Cancel))
        {
            Assert.True(
                Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(30),
                $"at block {_watcher.Head?.Number} of {_rpc!.Endpoint}: {_watcher.Problem}");
            _time.Shift += TimeSpan.FromSeconds(step);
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
