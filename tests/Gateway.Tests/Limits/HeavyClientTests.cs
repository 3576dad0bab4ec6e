using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Limits;

/// <summary>Valid requests of one client that would take the node's memory or time from all others.</summary>
public sealed class HeavyClientTests
{
    private const string Contract = "0x0000000000000000000000000000000000c0de00";

    private static readonly object LongFilter =
        new { address = Enumerable.Range(1, 1000).Select(static number => $"0x{number:x40}").ToArray() };

    // A call that returns 1 MiB.
    private static readonly object[] LongCall = Overridden("0x621000005ff3");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Filters_and_subscriptions_end_at_the_clients_share_and_other_clients_keep_theirs()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 64);
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string subscription = await socket.SubscribeAsync("logs", LongFilter);
        List<string> filters = [];
        JsonElement answer;
        while ((answer = await socket.CallAsync("eth_newFilter", LongFilter)).TryGetProperty("result", out var id))
        {
            filters.Add(id.GetString()!);
            Assert.InRange(filters.Count, 1, 20);
        }

        AssertNoMemory(answer);
        AssertNoMemory(await socket.CallAsync("eth_subscribe", "logs", LongFilter));
        Assert.True((await chain.CallAsOtherAsync("eth_newFilter", LongFilter)).TryGetProperty("result", out _));

        await socket.CallAsync("eth_unsubscribe", subscription);
        await chain.ResultAsync("eth_uninstallFilter", filters[0]);
        await chain.ResultAsync("eth_newFilter", LongFilter);
    }

    [Fact]
    public async Task Answers_that_are_not_read_end_at_the_clients_share_and_are_dropped_at_their_deadline()
    {
        ManualTime time = new();
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 320, time: time);
        string batch = JsonSerializer.Serialize(Enumerable.Range(1, 7).Select(
            static id => new { jsonrpc = "2.0", id, method = "eth_call", @params = LongCall }));
        using TcpClient idle = new() { ReceiveBufferSize = 4096 };
        await idle.ConnectAsync(chain.Address.Host, chain.Address.Port, Token);
        await idle.GetStream().WriteAsync(
            Encoding.ASCII.GetBytes(
                $"POST / HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\nContent-Length: {batch.Length}"
                + $"\r\n\r\n{batch}"),
            Token);
        await idle.GetStream().ReadExactlyAsync(new byte[1], Token);

        using (JsonDocument refused = await chain.CallAsync("eth_call", LongCall))
        {
            AssertNoMemory(refused.RootElement);
        }

        await chain.ResultAsync("eth_chainId");
        Assert.True((await chain.CallAsOtherAsync("eth_call", LongCall)).TryGetProperty("result", out _));

        time.Advance(TimeSpan.FromSeconds(61));
        await TestChain.UntilAsync(() => chain.BytesOfAnswers == 0);
        await chain.ResultAsync("eth_call", LongCall);
    }

    [Theory]
    [InlineData("eth_call")]
    [InlineData("eth_createAccessList")]
    public async Task The_deadline_ends_a_running_call(string method)
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 256, static builder =>
        {
            builder.Configuration["Gateway:Rpc:MethodTimeout"] = "00:00:00.1";
            builder.Configuration["Gateway:Rpc:CallGasLimit"] = "100000000000";
        });
        object[] loop = Overridden($"0x{string.Concat(Enumerable.Repeat("5b", 100))}5f56");

        // An access list is made step by step, so the block's own gas lasts for seconds.
        (int code, string message, _) = await chain.ErrorAsync(
            method, method == "eth_call" ? [.. loop, new { gasLimit = "0x1000000000" }] : loop);

        Assert.Equal((-32002, $"request timed out: {method} may take 0.1 s"), (code, message));
    }

    [Theory]
    [InlineData("eth_call")]
    [InlineData("eth_estimateGas")]
    [InlineData("eth_createAccessList")]
    [InlineData("eth_fillTransaction")]
    [InlineData("debug_traceCall")]
    public async Task Init_code_above_the_limit_is_refused_as_when_it_is_sent(string method)
    {
        await using TestChain chain = await TestChain.StartAsync();
        object creation = new { from = $"{chain.User(0)}", data = $"0x{new string('0', 2 * 49_153)}" };

        (_, string message, _) = await chain.ErrorAsync(method, creation);

        Assert.Contains("max initcode size exceeded", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"id":1,"method":"eth_chainId","\ud800":1}""")]
    [InlineData("""{"id":1,"method":"eth_getLogs","params":[{"\udc00":1}]}""")]
    [InlineData("""[{"id":1,"method":"eth_call","params":[{},"latest",{"\ud800":{}}]}]""")]
    public async Task Half_a_surrogate_pair_in_a_name_is_a_parse_error(string request)
    {
        using TestServer server = new();

        Assert.Equal(
            (-32700, "parse error: a field's name has half of a surrogate pair"), await server.ErrorAsync(request));
    }

    private static object[] Overridden(string code) =>
        [new { to = Contract }, "latest", new Dictionary<string, object> { [Contract] = new { code } }];

    private static void AssertNoMemory(JsonElement answer)
    {
        JsonElement error = answer.GetProperty("error");
        Assert.Equal(-32005, error.GetProperty("code").GetInt32());
        Assert.StartsWith("memory limit: ", error.GetProperty("message").GetString(), StringComparison.Ordinal);
    }
}
