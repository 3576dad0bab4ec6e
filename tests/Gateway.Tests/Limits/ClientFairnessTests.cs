using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Cloud.Duties.Memory;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Subscriptions;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Limits;

/// <summary>A client whose work is slow delays only itself.</summary>
public sealed class ClientFairnessTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Heads_and_logs_reach_a_client_while_the_subscriptions_of_another_are_stuck()
    {
        ManualTime time = new();
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 256, time: time);
        using StuckConnection stuck = new();
        MemoryShare memory = new(1 << 20);
        using Subscriber slow = new(SubscriptionKind.Logs, "0x1", stuck, memory, new MemoryLease(memory, "slow"))
        {
            Client = "slow",
        };
        slow.Release();
        using IDisposable subscription = chain.Services.GetRequiredService<SubscriptionHub>().Add(slow);
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string heads = await socket.SubscribeAsync("newHeads");
        string logs = await socket.SubscribeAsync("logs", new { });

        for (int block = 1; block <= 3; block++)
        {
            await chain.SendAsync(HeavyChain.Logger, 1);
            await chain.SealAsync();
            Assert.Equal($"0x{block}", (await socket.NextAsync(heads)).GetProperty("number").GetString());
            Assert.Equal($"0x{block}", (await socket.NextAsync(logs)).GetProperty("blockNumber").GetString());
        }

        time.Advance(ClientLane.MaxDelay + TimeSpan.FromSeconds(1));
        stuck.GoOn.Set();
        Assert.Contains("behind", await stuck.Reason.Task.WaitAsync(Patience, Token), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocks_that_wait_for_a_stuck_subscription_end_it_when_they_exceed_the_clients_share()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 64, time: new ManualTime());
        using StuckConnection stuck = new();
        MemoryShare memory = new(1 << 20);
        using Subscriber slow = new(SubscriptionKind.Logs, "0x1", stuck, memory, new MemoryLease(memory, "slow"))
        {
            Client = "slow",
        };
        slow.Release();
        using IDisposable subscription = chain.Services.GetRequiredService<SubscriptionHub>().Add(slow);

        for (int block = 0; block < 6; block++)
        {
            await chain.SendAsync(HeavyChain.Logger, 40_000);
            await chain.SealAsync();
        }

        Assert.Matches(@"^memory limit: .* share of \d+ bytes$", await stuck.Reason.Task.WaitAsync(Patience, Token));
        stuck.GoOn.Set();
        await TestChain.UntilAsync(() => chain.BytesOfAnswers == 0);
    }

    [Fact]
    public async Task Connections_that_send_nothing_are_refused_beyond_their_share_until_others_close()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 16);
        MemoryShare part = chain.Node.Memory[MemoryPart.Connections];
        List<TcpClient> idle = [];
        while (part.Used + ConnectionMemory.Bytes <= part.Limit)
        {
            long before = part.Used;
            idle.Add(new TcpClient(chain.Address.Host, chain.Address.Port));
            await TestChain.UntilAsync(() => part.Used > before);
        }

        using TcpClient refused = new(chain.Address.Host, chain.Address.Port);
        using StreamReader answer = new(refused.GetStream());
        Assert.Matches($"(?s)^HTTP/1.1 503 .* share of {part.Limit} bytes$", await answer.ReadToEndAsync(Token));
        idle.ForEach(static client => client.Dispose());
        await TestChain.UntilAsync(() => part.Used < part.Limit / 2);
        Assert.Equal("0x0", (await chain.ResultAsync("eth_blockNumber")).GetString());
    }

    [Fact]
    public async Task A_call_waits_for_the_running_call_of_another_client_and_not_for_its_line()
    {
        using CallGate gate = new(new RpcOptions { MaxConcurrentCalls = 1, MaxWaitingCalls = 3 });
        using ManualResetEventSlim running = new();
        using ManualResetEventSlim goOn = new();
        List<string> order = [];
        Task<RpcError?> first = Task.Run(() => RunAsync("192.0.2.1"), Token);
        Assert.True(running.Wait(Patience, Token));

        Task<RpcError?>[] waiting = [RunAsync("192.0.2.1"), RunAsync("192.0.2.1"), RunAsync("192.0.2.1")];
        RpcError? refused = await RunAsync("192.0.2.1");
        Task<RpcError?> other = RunAsync("192.0.2.2");
        goOn.Set();

        Assert.All(await Task.WhenAll([first, other, .. waiting]), Assert.Null);
        Assert.Equal(RpcError.Limit("server busy: 3 calls of this client wait already"), refused);
        Assert.Equal(1, order.IndexOf("192.0.2.2"));

        async Task<RpcError?> RunAsync(string address)
        {
            RpcSession session = new(ClientId.Of(IPAddress.Parse(address)));
            return await gate.RunAsync(Work, new RpcCall(null!, null!, session, default, TimeProvider.System, Token));

            RpcError? Work(Execution.Processing.BlockExecution _)
            {
                order.Add(address);
                running.Set();
                Assert.True(goOn.Wait(Patience, Token));
                return null;
            }
        }
    }

    [Fact]
    public async Task The_deadline_of_a_batch_ends_the_request_that_runs()
    {
        ManualTime time = new();
        RpcMethod endless = new("endless", 0, static async call =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, call.Time, call.Cancellation);
            return null;
        });
        using TestServer server = new([endless], time: time);

        Task<string> answer = server.SendAsync(
            """[{"id":1,"method":"net_version"},{"id":2,"method":"endless"},{"id":3,"method":"net_version"}]""");
        time.Advance(server.Options.BatchTimeout);

        using JsonDocument answers = JsonDocument.Parse(await answer.WaitAsync(Patience, Token));
        Assert.Equal(
            [0, -32002, -32002],
            answers.RootElement.EnumerateArray().Select(static one =>
                one.TryGetProperty("error", out JsonElement error) ? error.GetProperty("code").GetInt32() : 0));
    }

    private sealed class StuckConnection : IPushConnection, IDisposable
    {
        public ManualResetEventSlim GoOn { get; } = new();

        public TaskCompletionSource<string> Reason { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long MaxQueuedBytes => long.MaxValue;

        public CancellationToken Closed => CancellationToken.None;

        public SubscriptionSet Subscriptions { get; } = new(1);

        public bool TryPush(ReadOnlyMemory<byte> message) => GoOn.Wait(Patience);

        public bool TryPush(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body) => TryPush(body);

        public int Touch() => 0;

        public void Close(string reason) => Reason.TrySetResult(reason);

        public void Dispose()
        {
            Subscriptions.Dispose();
            GoOn.Dispose();
        }
    }
}
