using Cloud.Gateway.Status;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Gateway.Tests.Status;

/// <summary>Each test puts the gate back by one event, as if the status book had yet to read that event.</summary>
public sealed class IndexGateTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("blocks/latest")]
    [InlineData("slots")]
    [InlineData("events")]
    public async Task A_request_waits_until_the_book_has_what_the_node_has_published(string resource)
    {
        WatchedTime time = new();
        await using TestChain chain =
            await TestChain.StartAsync(configure: builder => builder.Services.AddSingleton<TimeProvider>(time));
        await chain.SealAsync();
        IndexGate gate = chain.Services.GetRequiredService<IndexGate>();
        await gate.CatchUpAsync(Token);
        long newest = chain.Node.Events.Newest;
        gate.Reach(newest - 1);
        int timers = time.Timers;

        Task<HttpResponseMessage> asking =
            chain.Http.GetAsync($"/api/v1/{resource}", HttpCompletionOption.ResponseHeadersRead, Token);
        await TestChain.UntilAsync(() => time.Timers > timers);
        Assert.False(asking.IsCompleted);
        gate.Reach(newest);

        using HttpResponseMessage answer = await asking;
        Assert.True(answer.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("health")]
    [InlineData("tips")]
    public async Task What_is_not_read_from_the_book_does_not_wait_for_it(string resource)
    {
        await using TestChain chain = await TestChain.StartPatientAsync();
        await chain.SealAsync();
        IndexGate gate = chain.Services.GetRequiredService<IndexGate>();
        await gate.CatchUpAsync(Token);
        gate.Reach(chain.Node.Events.Newest - 1);

        using HttpResponseMessage answer = await chain.Http.GetAsync($"/api/v1/{resource}", Token);

        Assert.True(answer.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("blocks/7")]
    [InlineData("checkpoints/7")]
    public async Task A_book_that_stays_behind_calls_nothing_missing(string resource)
    {
        WatchedTime time = new();
        await using TestChain chain =
            await TestChain.StartAsync(configure: builder => builder.Services.AddSingleton<TimeProvider>(time));
        await chain.SealAsync();
        using HttpResponseMessage current = await chain.Http.GetAsync($"/api/v1/{resource}", Token);
        chain.Services.GetRequiredService<IndexGate>().Reach(chain.Node.Events.Newest - 1);
        int timers = time.Timers;

        Task<HttpResponseMessage> asking = chain.Http.GetAsync($"/api/v1/{resource}", Token);
        await TestChain.UntilAsync(() =>
        {
            time.Advance(time.Timers > timers ? TimeSpan.FromSeconds(4) : TimeSpan.Zero);
            return asking.IsCompleted;
        });

        using HttpResponseMessage behind = await asking;
        Assert.Equal((404, 503), ((int)current.StatusCode, (int)behind.StatusCode));
    }

    [Fact]
    public async Task A_book_that_is_stuck_holds_a_request_for_four_seconds()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        FakeTimeProvider time = new();
        IndexGate gate = new(chain.Node, time);
        gate.Reach(chain.Node.Events.Newest - 1);

        Task waiting = gate.CatchUpAsync(Token).AsTask();
        time.Advance(TimeSpan.FromSeconds(3.9));
        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(0.1));

        await waiting.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Token);
    }

    /// <summary>A clock that stands, and counts the timers of the gate.</summary>
    private sealed class WatchedTime : FakeTimeProvider
    {
        private int _timers;

        public int Timers => Volatile.Read(ref _timers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Add(ref _timers, dueTime == TimeSpan.FromSeconds(4) ? 1 : 0);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
