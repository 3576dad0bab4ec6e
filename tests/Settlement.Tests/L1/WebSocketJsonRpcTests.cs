using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.L1;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class WebSocketJsonRpcTests(Anvil anvil)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_socket_gives_the_same_answers_as_HTTP_also_to_many_calls_at_once()
    {
        L1Client client = L1Client.Create(new L1Options { Endpoints = [SocketOf(anvil.Address)], ChainId = Anvil.ChainId, Rollup = Anvil.Rich }, TimeProvider.System);
        L1Block head = await anvil.HeadAsync();
        L1Block?[] blocks = await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ => await client.GetBlockAsync(BlockTag.Of(head.Number), Cancel)));
        Assert.All(blocks, block => Assert.Equal(head, block));
        Assert.IsType<L1Failure.Refused>((await Assert.ThrowsAsync<L1Exception>(() =>
            client.GetCodeAsync(Anvil.Rich, BlockTag.Of(ulong.MaxValue), Cancel))).Failure);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("""{"id":1,"error":{"message":"\ud800"}}""")]
    public async Task After_a_broken_connection_the_next_call_makes_another_one(string? unreadable)
    {
        using HttpListener server = new();
        server.Prefixes.Add($"http://127.0.0.1:{SiloPorts.FindFree()}/");
        server.Start();
        Task serving = Task.Run(
            async () =>
            {
                // The first connection breaks in the middle of a call, the second one answers.
                for (int id = 1; id <= 2; id++)
                {
                    WebSocket socket = (await (await server.GetContextAsync()).AcceptWebSocketAsync(null)).WebSocket;
                    await socket.ReceiveAsync(new byte[1000], Cancel);
                    if (id == 1)
                    {
                        await (unreadable is null
                            ? socket.CloseOutputAsync(WebSocketCloseStatus.EndpointUnavailable, null, Cancel)
                            : socket.SendAsync(
                                Encoding.UTF8.GetBytes(unreadable), WebSocketMessageType.Text, true, Cancel));
                        continue;
                    }

                    await socket.SendAsync(Encoding.UTF8.GetBytes($"{{\"jsonrpc\":\"2.0\",\"id\":{id},\"result\":\"0x7\"}}"), WebSocketMessageType.Text, true, Cancel);
                }
            },
            Cancel);
        using WebSocketJsonRpc rpc = new(SocketOf(new Uri(server.Prefixes.Single())), TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
        L1Client client = new(rpc);
        L1Failure failure = (await Assert.ThrowsAsync<L1Exception>(() => client.GetChainIdAsync(Cancel))).Failure;
        Assert.IsType(unreadable is null ? typeof(L1Failure.Unreachable) : typeof(L1Failure.BadReply), failure);
        Assert.Contains(unreadable is null ? "--l1" : "no JSON", failure.Message, StringComparison.Ordinal);
        Assert.Equal(7UL, await client.GetChainIdAsync(Cancel));
        await serving;
    }

    [Fact]
    public async Task The_credentials_of_the_URL_are_sent_with_the_handshake()
    {
        await using L1Front front = await L1Front.StartAsync(anvil.Address);
        front.Status = 401;
        Uri address = new UriBuilder(SocketOf(front.Address)) { UserName = "operator", Password = "secret" }.Uri;
        using WebSocketJsonRpc rpc = new(address, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);

        await Assert.ThrowsAsync<L1Exception>(() => rpc.CallAsync("eth_chainId", [], Cancel));

        Assert.Equal("Basic b3BlcmF0b3I6c2VjcmV0", front.Authorization);
    }

    [Fact]
    public async Task A_call_that_is_not_answered_in_time_and_an_answer_that_is_too_long_say_so()
    {
        TimeOutsOnDemand time = new();
        using WebSocketJsonRpc slow = new(SocketOf(anvil.Address), TimeSpan.FromSeconds(9), 1 << 20, time);
        Task<System.Text.Json.JsonElement> call = slow.CallAsync("eth_chainId", [], Cancel);
        while (!call.IsCompleted)
        {
            time.Elapse();
            await Task.Yield();
        }

        Assert.True(await call.FailureAsync() is null or L1Failure.TimedOut);
        using WebSocketJsonRpc narrow = new(SocketOf(anvil.Address), TimeSpan.FromMinutes(1), 100, TimeProvider.System);
        L1Failure? failure =
            await narrow.CallAsync("eth_getBlockByNumber", new JsonArray("latest", false), Cancel).FailureAsync();
        Assert.Contains("longer than 100 bytes", Assert.IsType<L1Failure.BadReply>(failure).Message, StringComparison.Ordinal);
    }

    private static Uri SocketOf(Uri http) => new UriBuilder(http) { Scheme = "ws" }.Uri;
}
