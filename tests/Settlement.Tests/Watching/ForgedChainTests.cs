using System.Diagnostics;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>Two anvils begin with the same blocks. One is L1, and the other makes up blocks.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ForgedChainTests : IAsyncLifetime
{
    private static readonly string[] Arguments = ["--slots-in-an-epoch", "1", "--timestamp", "1700000000"];

    private readonly SteppedTime _time = new();
    private AnvilProcess _true = null!;
    private AnvilProcess _forged = null!;
    private L1Front _trueTwin = null!;
    private L1Front _forgedTwin = null!;
    private FailoverJsonRpc? _rpc;
    private RollupWatcher _watcher = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _true = await AnvilProcess.StartAsync(Arguments, Cancel);
        _forged = await AnvilProcess.StartAsync(Arguments, Cancel);
        _trueTwin = await L1Front.StartAsync(_true.Address);
        _forgedTwin = await L1Front.StartAsync(_forged.Address);
        await MineAsync(_true, _forged);
        Assert.Equal(await HeadOfAsync(_true), await HeadOfAsync(_forged));
        await _forged.AskAsync("anvil_setCoinbase", [$"{Anvil.Rich}"], Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _rpc?.Dispose();
        await _trueTwin.DisposeAsync();
        await _forgedTwin.DisposeAsync();
        await _true.DisposeAsync();
        await _forged.DisposeAsync();
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(20, 0)]
    [InlineData(110, 0)]
    [InlineData(110, 3_600)]
    public async Task The_node_returns_from_a_forged_chain_that_was_called_final_and_names_its_endpoint(
        int blocks, int secondsApart)
    {
        Connect(_true.Address, _forged.Address);
        await FollowsAsync(_true);
        await _forged.AskAsync("anvil_mine", [blocks, secondsApart], Cancel);

        // A final block is asked for with each new head.
        await PassAsync(130);
        await FollowsAsync(_forged);
        await _forged.AskAsync("evm_mine", [], Cancel);
        await UntilAsync(() => _watcher.Finalized?.Number > 1);

        await MineAsync(_true);

        await FollowsAsync(_true, step: 0);
        Assert.False(_watcher.Finalized?.Number > 1);
        await UntilAsync(() => FaultOf(1)?.Contains("another block", StringComparison.Ordinal) == true, _true);
        Assert.Contains($":{_true.Address.Port}", FaultOf(1), StringComparison.Ordinal);

        // The next pause of L1 is no second chance.
        await _forged.AskAsync("anvil_mine", [20, 0], Cancel);
        await (secondsApart == 0 ? MineAsync(_forged) : Task.CompletedTask);
        await FollowsAsync(_true);
        await StaysAsync(_true);
    }

    [Fact]
    public async Task A_spare_endpoint_that_takes_over_while_L1_pauses_makes_nothing_final()
    {
        Connect(_true.Address, _forged.Address);
        await FollowsAsync(_true);
        await _forged.AskAsync("anvil_mine", [20, 0], Cancel);

        await FollowsAsync(_forged);

        Assert.False(_watcher.Finalized?.Number > 1);
    }

    [Fact]
    public async Task One_endpoint_that_is_ahead_does_not_overrule_two_that_agree_and_pause()
    {
        Connect(_true.Address, _forged.Address, _trueTwin.Address);
        await FollowsAsync(_true);
        await _forged.AskAsync("anvil_mine", [20, 0], Cancel);
        await StaysAsync(_true);
    }

    [Fact]
    public async Task Two_endpoints_that_agree_overrule_the_first()
    {
        await _forged.AskAsync("anvil_mine", [5, 0], Cancel);
        await MineAsync(_true);
        Connect(_forged.Address, _true.Address, _trueTwin.Address);

        await FollowsAsync(_true);

        await UntilAsync(() => FaultOf(0)?.Contains("another block", StringComparison.Ordinal) == true, _true, _forged);
        Assert.Equal((null, null), (FaultOf(1), FaultOf(2)));
    }

    [Fact]
    public async Task A_spare_endpoint_on_another_chain_is_named_with_the_first_and_not_followed()
    {
        await MineAsync(_forged, _true);
        Connect(_true.Address, _forged.Address);
        await FollowsAsync(_true);

        ulong start = _time.Seconds;
        await UntilAsync(() => FaultOf(1)?.Contains("another block", StringComparison.Ordinal) == true, _true, _forged);

        Assert.True(_time.Seconds - start > 60, "a fork at the tip raises the alarm");
        Assert.Contains($":{_true.Address.Port}", FaultOf(1), StringComparison.Ordinal);
        Assert.Equal(await HeadOfAsync(_true), _watcher.Head);
    }

    [Fact]
    public async Task Two_endpoints_that_are_stuck_at_one_block_do_not_hold_the_node()
    {
        await MineAsync(_forged);
        Connect(_forged.Address, _forgedTwin.Address, _true.Address);
        await FollowsAsync(_forged);

        await _true.AskAsync("anvil_mine", [5, 1], Cancel);
        await MineAsync(_true);

        await FollowsAsync(_true);
        await PassAsync(150);
        Assert.DoesNotContain("another block", FaultOf(2) ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_endpoint_that_has_stood_at_a_dropped_block_since_before_the_final_one_takes_nothing_back()
    {
        await MineAsync(_forged);
        await _true.AskAsync("anvil_mine", [20, 12], Cancel);
        _time.Shift += TimeSpan.FromSeconds(20 * 12);
        await using L1Front balancer = await L1Front.StartAsync(_true.Address);
        Connect(balancer.Address);
        await FollowsAsync(_true);
        Assert.True(_watcher.Finalized?.Number > 2);

        balancer.Target = _forged.Address;
        _ = await _watcher.PollAsync(Cancel).FailureAsync();

        Assert.IsType<L1Failure.Behind>(_watcher.Problem);
        Assert.Equal(await HeadOfAsync(_true), _watcher.Head);
    }

    private static async Task<L1Block> HeadOfAsync(AnvilProcess chain) =>
        (await new L1Client(chain.Rpc).GetBlockAsync(BlockTag.Latest, Cancel))!;

    private void Connect(params Uri[] endpoints)
    {
        _rpc = FailoverJsonRpc.Connect(endpoints, _time, new L1Options { LongestWait = default });
        _watcher = new RollupWatcher(
            new L1Client(_rpc), new WatcherOptions { Rollup = Anvil.Rich, GenesisHash = default, Time = _time });
    }

    private string? FaultOf(int endpoint) => ((IJsonRpc)_rpc!).Report(default)[endpoint].Fault;

    private async Task MineAsync(params AnvilProcess[] chains)
    {
        foreach (AnvilProcess chain in chains)
        {
            await chain.AskAsync("evm_mine", [_time.Seconds], Cancel);
        }
    }

    private async Task FollowsAsync(AnvilProcess chain, int step = 3)
    {
        L1Block head = await HeadOfAsync(chain);
        _time.Shift += TimeSpan.FromSeconds(6);
        await PollAsync(() => _watcher.View?.Head == head, step, []);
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

    private Task PassAsync(ulong seconds)
    {
        ulong end = _time.Seconds + seconds;
        return UntilAsync(() => _time.Seconds > end);
    }

    private Task UntilAsync(Func<bool> isDone, params AnvilProcess[] growing) => PollAsync(isDone, 3, growing);

    /// <summary>Polls, with some seconds and a block on each growing chain before each poll.</summary>
    private async Task PollAsync(Func<bool> isDone, int step, AnvilProcess[] growing)
    {
        for (long start = Stopwatch.GetTimestamp(); !isDone(); await Task.Delay(20, Cancel))
        {
            Assert.True(
                Stopwatch.GetElapsedTime(start) < TimeSpan.FromMinutes(1),
                $"at block {_watcher.Head?.Number} of {_rpc!.Endpoint}: {_watcher.Problem}");
            _time.Shift += TimeSpan.FromSeconds(step);
            await MineAsync(growing);
            _ = await _watcher.PollAsync(Cancel).FailureAsync();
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
