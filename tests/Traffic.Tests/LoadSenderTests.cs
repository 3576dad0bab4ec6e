using System.Collections.Concurrent;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Traffic.Tests;

public sealed class LoadSenderTests
{
    private const int Rate = 100;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    private readonly ManualTime _time = new();
    private readonly LoadAccount[] _accounts = [.. Enumerable.Range(1, 4).Select(number => new LoadAccount([.. new byte[31], (byte)number]))];

    [Fact]
    public async Task Load_has_its_rate_and_every_account_its_turn_with_nonces_in_order()
    {
        Target target = new();
        LoadSender sender = new(target, 7, _accounts, null, _time);
        Task run = sender.RunAsync(Rate, TimeSpan.FromSeconds(2), Transfer, TestContext.Current.CancellationToken);
        await DriveAsync(target, run, until: TimeSpan.FromSeconds(1));
        Assert.Equal(100, target.Count);
        await DriveAsync(target, run, until: TimeSpan.MaxValue);
        await run;
        Assert.Equal((200, 200, 0), (target.Count, sender.Accepted, sender.Refusals.Count));
        Assert.All(_accounts, account => Assert.Equal(Enumerable.Range(0, 50).Select(nonce => (ulong)nonce), target.NoncesOf(account)));
    }

    [Fact]
    public async Task After_a_refusal_the_chain_is_asked_which_nonce_comes_next()
    {
        Target target = new() { Refuses = 13 };
        LoadSender sender = new(target, 7, _accounts, null, _time);
        Task run = sender.RunAsync(Rate, TimeSpan.FromSeconds(1), Transfer, TestContext.Current.CancellationToken);
        await DriveAsync(target, run, until: TimeSpan.MaxValue);
        await run;
        Assert.Equal(99, sender.Accepted);
        Assert.Equal(("no room", 1), Assert.Single(sender.Refusals.Select(refusal => (refusal.Key, refusal.Value))));
        Assert.All(_accounts, account => Assert.Equal(Enumerable.Range(0, target.NoncesOf(account).Length).Select(nonce => (ulong)nonce), target.NoncesOf(account)));
    }

    [Fact]
    public async Task A_chain_that_does_not_answer_ends_the_load_five_seconds_after_its_time()
    {
        TaskCompletionSource held = new();
        Target target = new() { Held = held.Task };
        LoadSender sender = new(target, 7, _accounts, null, _time);
        Task run = sender.RunAsync(Rate, TimeSpan.FromSeconds(1), Transfer, TestContext.Current.CancellationToken);
        while (target.Asked < _accounts.Length || _time.GetUtcNow() < Begin + TimeSpan.FromSeconds(6))
        {
            // A sender that starts after the load has ended never asks, so the clock waits for all of them.
            if (target.Asked == _accounts.Length || _time.GetUtcNow() < Begin + TimeSpan.FromSeconds(1))
            {
                AdvanceToNextTimer();
            }

            await Task.Yield();
        }

        Assert.False(run.IsCompleted);
        held.SetResult();
        await run;
        Assert.Equal(_accounts.Length, sender.Accepted);
    }

    [Fact]
    public async Task A_process_that_stalls_past_the_end_of_its_load_still_sends_all_of_it()
    {
        FakeTimeProvider time = new();
        Target target = new();
        LoadSender sender = new(target, 7, _accounts, null, time);
        Task run = sender.RunAsync(Rate, TimeSpan.FromSeconds(1), Transfer, TestContext.Current.CancellationToken);

        time.Advance(TimeSpan.FromMinutes(1));
        while (!run.IsCompleted)
        {
            time.Advance(target.Count == Rate ? Tick : TimeSpan.Zero);
            await Task.Yield();
        }

        await run;
        Assert.Equal(Rate, sender.Accepted);
    }

    private static DateTimeOffset Begin { get; } = new ManualTime().GetUtcNow();

    private static TransactionFields Transfer(LoadAccount from, long number) => new() { GasLimit = 21_000, MaxFeePerGas = 1_000_000_000, To = from.Address, Value = 1 };

    private void AdvanceToNextTimer()
    {
        if (_time.NextTimer(_time, Tick) is { } next)
        {
            _time.AdvanceTo(next);
        }
    }

    /// <summary>Moves the clock whenever all that is due has been sent.</summary>
    private async Task DriveAsync(Target target, Task run, TimeSpan until)
    {
        while (!run.IsCompleted && _time.GetUtcNow() - Begin < until)
        {
            if (target.Count >= (int)((_time.GetUtcNow() - Begin).TotalSeconds * Rate))
            {
                AdvanceToNextTimer();
            }

            await Task.Yield();
        }

        while (!run.IsCompleted && target.Count < until.TotalSeconds * Rate)
        {
            await Task.Yield();
        }
    }

    private sealed class Target : ILoadTarget
    {
        private readonly ConcurrentDictionary<Address, ConcurrentQueue<ulong>> _accepted = [];
        private int _count;
        private int _asked;

        /// <summary>Which submission is refused; none by default.</summary>
        public int Refuses { get; init; }

        /// <summary>What every answer waits for.</summary>
        public Task Held { get; init; } = Task.CompletedTask;

        public int Count => Volatile.Read(ref _count);

        public int Asked => Volatile.Read(ref _asked);

        public ulong[] NoncesOf(LoadAccount account) => [.. _accepted[account.Address]];

        public async Task<Submission> SubmitAsync(Transaction transaction)
        {
            Interlocked.Increment(ref _asked);
            await Held;
            if (Interlocked.Increment(ref _count) == Refuses)
            {
                return new Submission.Refused("no room");
            }

            Assert.True(transaction.TryGetSender(out Address sender));
            _accepted.GetOrAdd(sender, _ => []).Enqueue(transaction.Nonce);
            return new Submission.Accepted(IsShown: true);
        }

        public Task<ulong?> NextNonceAsync(Address account) => Task.FromResult<ulong?>(_accepted.TryGetValue(account, out ConcurrentQueue<ulong>? nonces) ? (ulong)nonces.Count : 0);
    }
}
