using System.Net;
using System.Text;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo;

namespace Cloud.Settlement.Tests.L1;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class L1ClientTests(Anvil anvil)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Blocks_balances_code_and_prices_are_read()
    {
        L1Block head = (await anvil.Client.GetBlockAsync(BlockTag.Latest, Cancel))!;
        Assert.Equal(head, await anvil.Client.GetBlockAsync(head.Hash, Cancel));
        Assert.Equal(head, await anvil.Client.GetBlockAsync(BlockTag.Of(head.Number), Cancel));
        Assert.Null(await anvil.Client.GetBlockAsync(BlockTag.Of(head.Number + 1_000_000), Cancel));
        Assert.Null(await anvil.Client.GetBlockAsync(new Hash256(new byte[32]), Cancel));
        Assert.True(await anvil.Client.GetBalanceAsync(Anvil.Rich, BlockTag.Latest, Cancel) > UInt256.Zero);
        Assert.True((await anvil.Client.GetCodeAsync(Anvil.Rich, BlockTag.Latest, Cancel)).IsEmpty);
        Assert.True(await anvil.Client.GetBlobBaseFeeAsync(Cancel) > UInt256.Zero);
        Assert.True(await anvil.Client.GetPriorityFeeAsync(Cancel) > UInt256.Zero);
        Assert.Equal(21_000UL, await anvil.Client.EstimateGasAsync(new L1Call(Anvil.Rich, Bytes.Empty, Anvil.Rich), Cancel));
        Assert.Null(await anvil.Client.GetReceiptAsync(new Hash256(new byte[32]), Cancel));
        Assert.Null(await anvil.Client.GetTransactionAsync(new Hash256(new byte[32]), Cancel));
    }

    [Fact]
    public async Task Events_of_a_range_come_in_order()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 3);
        L1Block head = await anvil.HeadAsync();
        L1Log[] logs = [.. await anvil.Client.GetLogsAsync(new LogFilter(rollup.Address, 0, head.Number), Cancel)];

        // One of the proxy, and two for each validator.
        Assert.Equal(7, logs.Length);
        Assert.All(logs, log => Assert.Equal(rollup.Address, log.Address));
        Assert.Equal(logs.OrderBy(log => log.BlockNumber).ThenBy(log => log.Index), logs);
    }

    [Fact]
    public async Task A_contract_of_another_version_is_named()
    {
        // Returns 7 to every call.
        byte[] code = Hex.Decode("0x600760005260206000f3");
        byte[] creation = [0x60, (byte)code.Length, 0x80, 0x60, 0x0b, 0x60, 0x00, 0x39, 0x60, 0x00, 0xf3, .. code];
        Address other = (await anvil.SendAsync(null, creation)).ContractAddress!.Value;
        L1Failure failure = (await Assert.ThrowsAsync<L1Exception>(() => DeployedRollup.ReadAsync(anvil.Client, other, Cancel))).Failure;
        Assert.Equal(new L1Failure.WrongVersion(other, RollupCalls.Version, 7), failure);
    }

    [Theory]
    [InlineData("not json", 200, typeof(L1Failure.BadReply))]
    [InlineData("not json", 502, typeof(L1Failure.Unreachable))]
    [InlineData("""{"id":1,"error":{"message":"\ud800"}}""", 200, typeof(L1Failure.BadReply))]
    [InlineData("""{"id":1,"result":"0x1","\ud800rror":1}""", 200, typeof(L1Failure.BadReply))]
    [InlineData("""{"id":1,"error":{"message":"\ud83d\ude00"}}""", 200, typeof(L1Failure.Refused))]
    [InlineData("[]", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1}", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":77,\"result\":\"0x1\"}", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":\"one\"}", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":7}", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":\"0x10000000000000000\"}", 200, typeof(L1Failure.BadReply))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":{\"code\":-32601,\"message\":\"no such method\"}}", 200, typeof(L1Failure.Refused))]
    [InlineData("{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":{}}", 400, typeof(L1Failure.Refused))]
    public async Task A_server_that_is_no_node_gives_a_failure_that_says_so(string body, int status, Type failure)
    {
        using StubServer server = new(body, status);
        using HttpJsonRpc rpc = new(server.Address, TimeSpan.FromSeconds(20), 1 << 16, TimeProvider.System);
        L1Failure met =
            (await Assert.ThrowsAsync<L1Exception>(() => new L1Client(rpc).GetChainIdAsync(Cancel))).Failure;
        Assert.IsType(failure, met);
        Assert.Contains(server.Address.GetLeftPart(UriPartial.Authority), met.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_beyond_the_limit_is_cut_off()
    {
        using StubServer server = new(new string(' ', 100_000), 200);
        using HttpJsonRpc rpc = new(server.Address, TimeSpan.FromSeconds(20), 1 << 16, TimeProvider.System);
        L1Failure met =
            (await Assert.ThrowsAsync<L1Exception>(() => new L1Client(rpc).GetChainIdAsync(Cancel))).Failure;
        Assert.Contains("longer than 65536 bytes", met.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nobody_listening_is_unreachable_and_a_message_shows_no_credentials()
    {
        using HttpJsonRpc rpc = new(new Uri("http://user:secret@127.0.0.1:9/v3/apikey"), TimeSpan.FromSeconds(20), 1 << 16, TimeProvider.System);
        L1Failure met =
            (await Assert.ThrowsAsync<L1Exception>(() => new L1Client(rpc).GetChainIdAsync(Cancel))).Failure;
        Assert.IsType<L1Failure.Unreachable>(met);
        Assert.DoesNotContain("secret", met.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("apikey", met.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_outside_their_range_are_named()
    {
        L1Options good = new() { Endpoints = [anvil.Address], ChainId = 1, Rollup = Anvil.Rich };
        Assert.Empty(good.Check());
        (string Setting, L1Options Options)[] cases =
        [
            ("Endpoints", good with { Endpoints = [] }),
            ("Endpoints", good with { Endpoints = [new Uri("ftp://x")] }),
            ("ChainId", good with { ChainId = 0 }),
            ("Rollup", good with { Rollup = default }),
            ("RequestTimeout", good with { RequestTimeout = TimeSpan.FromMilliseconds(99) }),
            ("Attempts", good with { Attempts = 0 }),
            ("Backoff", good with { Backoff = TimeSpan.Zero }),
            ("MaxReplyLength", good with { MaxReplyLength = 1 }),
        ];
        foreach ((string setting, L1Options options) in cases)
        {
            Assert.StartsWith(setting, Assert.Single(options.Check()), StringComparison.Ordinal);
        }
    }

    /// <summary>Answers everything with the same.</summary>
    private sealed class StubServer : IDisposable
    {
        private readonly HttpListener _listener = new();

        public StubServer(string body, int status)
        {
            Address = new Uri($"http://127.0.0.1:{SiloPorts.FindFree()}/");
            _listener.Prefixes.Add(Address.ToString());
            _listener.Start();
            _ = AnswerAsync(Encoding.UTF8.GetBytes(body), status);
        }

        public Uri Address { get; }

        public void Dispose() => _listener.Close();

        private async Task AnswerAsync(byte[] body, int status)
        {
            HttpListenerContext context = await _listener.GetContextAsync();
            context.Response.StatusCode = status;
            try
            {
                await context.Response.OutputStream.WriteAsync(body);
                context.Response.Close();
            }
            catch (HttpListenerException)
            {
                // The client has seen enough.
            }
        }
    }
}
