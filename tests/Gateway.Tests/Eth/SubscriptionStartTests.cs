using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Cloud.Gateway.Subscriptions;
using Cloud.Gateway.Tests.Support;
using Cloud.Replica.Events;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>
/// A subscription begins when its request runs, and its first push follows the response. A synchronous send in the
/// same batch keeps the response back until there is a flashblock.
/// </summary>
public sealed class SubscriptionStartTests
{
    private const int QueuedBytes = 64 << 10;

    // So many pushes of a transaction's hash are longer than that.
    private const int TooManyPushes = 400;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task What_happens_before_the_id_is_sent_is_pushed_after_it_in_order()
    {
        await using TestChain chain = await TestChain.StartAsync(configure: Configure);
        using ClientWebSocket socket = await SubscribeAndWaitAsync(chain, chain.Transfer(0, 0));
        await chain.SendAsync(chain.Transfer(0, 1));
        await chain.FlashblockAsync();

        JsonNode response = JsonNode.Parse(await TestSocket.ReceiveAsync(socket))!;
        await chain.SendAsync(chain.Transfer(0, 2));

        for (ulong nonce = 0; nonce < 3; nonce++)
        {
            JsonNode push = JsonNode.Parse(await TestSocket.ReceiveAsync(socket))!["params"]!;
            Assert.Equal($"{response[0]!["result"]}", $"{push["subscription"]}");
            Assert.Equal($"{chain.Transfer(0, nonce).Hash}", $"{push["result"]}");
        }
    }

    [Fact]
    public async Task More_pushes_than_a_client_may_queue_close_the_connection_with_the_reason()
    {
        await using TestChain chain = await TestChain.StartAsync(configure: Configure);
        using ClientWebSocket socket = await SubscribeAndWaitAsync(chain, chain.Transfer(0, 0));

        await Task.WhenAll(Enumerable.Range(0, TooManyPushes).GroupBy(static sent => 1 + (sent % 4)).Select(
            async sender =>
            {
                for (ulong nonce = 0; nonce < (ulong)sender.Count(); nonce++)
                {
                    await chain.SendAsync(chain.Transfer(sender.Key, nonce));
                }
            }));

        Assert.Empty(await TestSocket.ReceiveAsync(socket));
        Assert.Contains("send eth_subscribe by itself", socket.CloseStatusDescription, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_event_from_before_the_subscription_is_not_pushed_however_late_the_pump_is()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        using EventSubscription events =
            Assert.IsType<Subscribing.Subscribed>(chain.Node.Events.Subscribe()).Subscription;
        await chain.SendAsync(chain.Transfer(0, 0));
        ReplicaEvent earlier = await events.Reader.ReadAllAsync(Token)
            .FirstAsync(static one => one is ReplicaEvent.TransactionAccepted, Token);
        string id = await socket.SubscribeAsync("newPendingTransactions");

        chain.Services.GetRequiredService<SubscriptionHub>().Handle(earlier);
        Hash256 later = await chain.SendAsync(chain.Transfer(0, 1));

        Assert.Equal($"{later}", (await socket.NextAsync(id)).GetString());
    }

    /// <summary>The gateway's clock stands, so the synchronous send never times out.</summary>
    private static void Configure(WebApplicationBuilder builder)
    {
        builder.Configuration["Gateway:Push:MaxQueuedBytes"] = $"{QueuedBytes}";
        builder.Services.AddSingleton<TimeProvider>(new ManualTime());
    }

    private static async Task<ClientWebSocket> SubscribeAndWaitAsync(TestChain chain, Transaction awaited)
    {
        string batch = $$"""
            [{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newPendingTransactions"]},
             {"jsonrpc":"2.0","id":2,"method":"eth_sendRawTransactionSync","params":["{{awaited.Raw}}"]}]
            """;
        ClientWebSocket socket = new();
        await socket.ConnectAsync(new UriBuilder(chain.Address) { Scheme = "ws", Path = "/ws" }.Uri, Token);
        await socket.SendAsync(Encoding.UTF8.GetBytes(batch), WebSocketMessageType.Text, true, Token);
        await TestChain.UntilAsync(() => chain.Node.Pool.TryGet(awaited.Hash, out _));
        return socket;
    }
}
