using System.Diagnostics;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.L1;

/// <summary>Two providers of one L1, of which the first fails.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class EndpointTests(Anvil anvil) : IAsyncLifetime
{
    private const string Key = "0123456789abcdef";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(25);

    private readonly ShiftedTime _time = new(TimeSpan.Zero);
    private L1Front _first = null!;
    private L1Front _second = null!;
    private FailoverJsonRpc _rpc = null!;
    private IL1Client _client = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_first, _second) = (await L1Front.StartAsync(anvil.Address), await L1Front.StartAsync(anvil.Address));
        L1Options options = new() { RequestTimeout = TimeSpan.FromMinutes(5), Attempts = 2, LongestWait = default };
        _rpc = FailoverJsonRpc.Connect([new Uri(_first.Address, $"v3/{Key}"), _second.Address], _time, options);
        _client = new L1Client(_rpc);
    }

    public async ValueTask DisposeAsync()
    {
        _rpc.Dispose();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Theory]
    [InlineData(401, 0, "", "rejected the credentials")]
    [InlineData(402, 0, "", "HTTP status 402")]
    [InlineData(429, 0, "", "too many requests")]
    [InlineData(null, -32002, "request timed out", "request timed out")]
    [InlineData(null, -32000, "node is syncing", "node is syncing")]
    [InlineData(null, -32099, $"the plan of {Key} is used up", "the plan of *** is used up")]
    public async Task An_endpoint_that_refuses_in_any_words_is_passed_over_and_named_without_its_key(
        int? status, long code, string message, string cause)
    {
        await HeadAsync();
        (_first.Status, _first.Error) = (status, (code, message));

        Assert.Equal(Anvil.ChainId, await _client.GetChainIdAsync(Cancel));
        Assert.Equal((await anvil.HeadAsync()).Number, await HeadAsync());
        AssertFirstIsNamed(cause);

        (_first.Status, _first.Error) = (null, null);
        await UntilAsync(IsFirstInUseAsync);
    }

    [Fact]
    public async Task An_endpoint_whose_head_stands_still_loses_its_place_until_it_has_caught_up()
    {
        _first.Head = await HeadAsync();
        await anvil.AskAsync("anvil_mine", 5);
        ulong newest = (await anvil.HeadAsync()).Number;
        await UntilAsync(async () => await HeadAsync() == newest);
        AssertFirstIsNamed("5 blocks behind");

        // An old head would look like a reorganisation, so no answer is better.
        _second.Status = 502;
        await Assert.ThrowsAsync<L1Exception>(() => _client.GetBlockAsync(BlockTag.Latest, Cancel));
        await Assert.ThrowsAsync<L1Exception>(() => _client.GetNonceAsync(Anvil.Rich, BlockTag.Latest, Cancel));

        _first.Head = null;
        await UntilAsync(async () => await _client.GetBlockAsync(BlockTag.Latest, Cancel).FailureAsync() is null);
    }

    [Fact]
    public async Task Endpoints_are_still_compared_after_the_clock_was_set_back()
    {
        _first.Head = await HeadAsync();
        _time.Step = TimeSpan.FromDays(-365);
        await anvil.AskAsync("anvil_mine", 5);
        ulong newest = (await anvil.HeadAsync()).Number;
        await UntilAsync(async () => await HeadAsync() == newest);
    }

    [Fact]
    public async Task An_endpoint_that_is_syncing_at_the_start_gives_no_answer_at_all()
    {
        await anvil.AskAsync("anvil_mine", 5);
        _first.Head = 1;
        _time.Step = DateTimeOffset.FromUnixTimeSeconds((long)(await anvil.HeadAsync()).Timestamp + 60)
            - TimeProvider.System.GetUtcNow();
        await _client.GetNonceAsync(Anvil.Rich, BlockTag.Latest, Cancel);
        Assert.Equal(_second.Name, _client.Endpoint);
        Assert.Equal((await anvil.HeadAsync()).Number, await HeadAsync());
    }

    [Fact]
    public async Task The_first_endpoint_keeps_its_place_while_L1_pauses_jumps_and_reorganises()
    {
        for (int round = 0; round < 6; round++)
        {
            await (round % 3 == 0 ? anvil.AskAsync("anvil_mine", 10, 600)
                : round % 3 == 1 ? anvil.AskAsync("anvil_rollback", 2) : Task.CompletedTask);
            _time.Shift += TimeSpan.FromMinutes(10);
            Assert.Equal((await anvil.HeadAsync()).Number, await HeadAsync());
        }

        await UntilAsync(IsFirstInUseAsync);
    }

    [Fact]
    public async Task An_endpoint_whose_head_stays_behind_the_clock_is_named_and_still_used()
    {
        await HeadAsync();
        DateTimeOffset made = DateTimeOffset.FromUnixTimeSeconds((long)(await anvil.HeadAsync()).Timestamp);
        Assert.Null(_client.Report(made.AddMinutes(5))[0].Fault);

        _time.Shift += TimeSpan.FromSeconds(10);

        Assert.Contains(
            "300 s behind the clock", _client.Report(made.AddMinutes(5))[0].Fault, StringComparison.Ordinal);
        Assert.Null(_client.Report(made)[0].Fault);
        await UntilAsync(IsFirstInUseAsync);
    }

    [Fact]
    public async Task A_call_that_one_endpoint_is_slow_with_is_answered_by_the_next()
    {
        await HeadAsync();
        _first.Hangs = method => method == "eth_getBalance";
        await _client.GetBalanceAsync(Anvil.Rich, BlockTag.Latest, Cancel).WaitAsync(Limit, Cancel);
        AssertFirstIsNamed("did not answer eth_getBalance");
    }

    [Fact]
    public async Task A_call_with_blob_hashes_goes_past_an_endpoint_that_drops_them()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        L1Call call = new(rollup.Address, RollupAbi.PostBlobs, Anvil.Rich, default, Sidecars.One.VersionedHashes);
        _first.DropsBlobHashes = true;

        Assert.IsType<CallOutcome.Returned>(await _client.CallAsync(call, BlockTag.Latest, Cancel));
        Assert.True(await _client.EstimateGasAsync(call, Cancel) > 21_000);
        AssertFirstIsNamed("drops blobVersionedHashes");

        // The contract is not blamed where no endpoint is fit.
        _second.DropsBlobHashes = true;
        await Assert.ThrowsAsync<L1Exception>(() => _client.CallAsync(call, BlockTag.Latest, Cancel));
    }

    private async Task<ulong> HeadAsync() => (await _client.GetBlockAsync(BlockTag.Latest, Cancel))!.Number;

    private async Task<bool> IsFirstInUseAsync()
    {
        await HeadAsync();
        return _client.Endpoint == _first.Name;
    }

    private void AssertFirstIsNamed(string cause)
    {
        _time.Shift += TimeSpan.FromSeconds(10);
        EndpointStatus first = _client.Report(default)[0];
        Assert.Equal($"1 {_first.Name}", first.Name);
        Assert.Contains(_first.Name, first.Fault, StringComparison.Ordinal);
        Assert.Contains(cause, first.Fault, StringComparison.Ordinal);
        Assert.DoesNotContain(Key, first.Fault, StringComparison.Ordinal);
    }

    /// <summary>Lets a minute pass before each try. Endpoints are compared beside the calls, not within them.</summary>
    private async Task UntilAsync(Func<Task<bool>> isDone)
    {
        for (long start = Stopwatch.GetTimestamp(); ; await Task.Delay(20, Cancel))
        {
            _time.Shift += TimeSpan.FromMinutes(1);
            if (await isDone())
            {
                return;
            }

            Assert.True(Stopwatch.GetElapsedTime(start) < Limit, $"still with {_client.Endpoint}");
        }
    }
}
