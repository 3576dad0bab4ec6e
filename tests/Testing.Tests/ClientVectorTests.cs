using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cloud.Client;
using Cloud.Harness;
using Nethereum.JsonRpc.Client;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Testing.Tests;

/// <summary>The client for .NET against recorded answers and lies, which the client for TypeScript gets too.</summary>
public sealed partial class ClientVectorTests
{
    private static readonly JsonNode Vectors =
        JsonNode.Parse(File.ReadAllText(Checkout.PathOf("clients/verify/tests/client-vectors.json")))!;

    public static TheoryData<string> Names => [.. Vectors["cases"]!.AsObject().Select(static one => one.Key)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_client_gives_what_the_vector_says(string name)
    {
        JsonNode vector = Vectors["cases"]![name]!;
        using Server server = new((key, _) => Vectors["answers"]![key]?.ToJsonString() is not { } honest ? null
            : $"{vector["in"]}" != key ? honest
            : vector["with"] is { } other ? Vectors["answers"]![$"{other}"]!.ToJsonString()
            : honest.Replace($"{vector["from"]}", $"{vector["to"]}", StringComparison.Ordinal));
        (PreconfClient client, string till) = (server.Client, $"{Vectors["till"]}");

        Task<string> asked = AskAsync();

        if (vector["error"] is { } kind)
        {
            PreconfException error = await Assert.ThrowsAnyAsync<PreconfException>(() => asked);
            Assert.Equal($"{kind}Exception", error.GetType().Name);
            Assert.Contains($"{vector["why"]}", error.Message, StringComparison.Ordinal);
        }
        else
        {
            Assert.Equal($"{vector["gives"]}", await asked);
        }

        static string Describe(VerifiedReceipt paid) => $"{paid.To} {paid.Value} {paid.Input}";

        async Task<string> AskAsync() => $"{vector["ask"]}" switch
        {
            "balance" => $"{await client.GetVerifiedBalanceAsync(till, Token)}",
            "nonce" => $"{await client.GetVerifiedNonceAsync(till, Token)}",
            "storage" => $"{await client.GetVerifiedStorageAsync(till, 0, Token)}",
            "code" => await client.GetVerifiedCodeAsync(till, Token),
            "payment" => Describe(
                await client.GetVerifiedReceiptAsync($"{Vectors["hash"]}", cancellationToken: Token)),
            var status => string.Join(' ', (await client.GetVerifiedReceiptAsync(
                    $"{vector["hash"] ?? Vectors["hash"]}", Enum.Parse<PreconfStatus>(status, true), null, Token))
                .Logs.Select(static log => $"{log.Address} {string.Join(' ', log.Topics)} {log.Data}")),
        };
    }

    [Fact]
    public async Task A_wait_outlasts_a_cut_connection_and_tells_a_recovered_promise_from_a_broken_one()
    {
        const string Broken = """[{"lost": "locked", "reason": {"code": "l1-reorged", "message": "L1 took it."}}]""";
        Queue<string?> states = new([null, "attested", null, "locked"]);
        using Server server = new((_, _) => (states.Count > 1 ? states.Dequeue() : states.Peek()) is { } state
            ? $$"""{"state": "{{state}}", "broken": {{Broken}}}"""
            : throw new HttpRequestException("The connection breaks."));
        string hash = $"{Vectors["hash"]}";

        TransactionProgress locked = await server.Client.WaitForStatusAsync(hash, PreconfStatus.Locked, null, Token);
        Assert.Equal((false, true), (locked.IsBroken, Assert.Single(locked.Broken).HasRecovered));

        states = new([null, "attested", "attested", "finalized"]);
        List<TransactionProgress> seen =
            await server.Client.WatchTransactionAsync(hash, null, Token).ToListAsync(Token);
        Assert.Equal([true, false], seen.Select(static one => one.IsBroken));

        states = new(["dropped"]);
        await Assert.ThrowsAsync<DroppedException>(
            () => server.Client.WaitForStatusAsync(hash, PreconfStatus.Locked, null, Token));
        states = new([null]);
        await Assert.ThrowsAsync<StatusTimeoutException>(() => server.Client.WaitForStatusAsync(
            hash, PreconfStatus.Locked, new() { Timeout = TimeSpan.FromMilliseconds(50) }, Token));
    }

    [Fact]
    public async Task A_watch_reports_once_a_promise_that_the_gateway_has_forgotten()
    {
        Queue<string?> states = new([null, "attested", null, null, "finalized"]);
        using Server server =
            new((_, _) => states.Dequeue() is { } state ? $$"""{"state": "{{state}}", "broken": []}""" : null);

        List<TransactionProgress> seen =
            await server.Client.WatchTransactionAsync($"{Vectors["hash"]}", null, Token).ToListAsync(Token);

        Assert.Equal([false, true, false], seen.Select(static one => one.IsBroken));
        Assert.Equal((PreconfStatus.Dropped, PreconfStatus.Attested), (seen[1].Status, seen[1].Broken[0].Lost));
    }

    [Fact]
    public async Task An_event_is_given_once_and_removed_with_its_block_also_if_reads_fail()
    {
        // Each block is the values of its events, and the last one is not sealed. Every fifth request fails.
        int[][] blocks = [];
        int requests = 0;
        using Server server = new((key, values) => key switch
        {
            _ when ++requests % 5 == 0 => throw new HttpRequestException("The connection breaks."),
            "tips" => $$"""{"proposed": {{Tip(blocks.Length - 2)}}, "finalized": {{Tip(0)}}}""",
            "eth_getBlockByNumber" => $$"""{"hash": "{{HashOf(Convert.ToInt32($"{values![0]}", 16))}}"}""",
            _ => $"[{string.Join(',', LogsFrom(Convert.ToInt32($"{values![0]!["fromBlock"]}", 16)))}]",
        });
        await using IAsyncEnumerator<FilterLog> watch = server.Client
            .WatchEventsAsync(new() { FromBlock = new BlockParameter(1) }, cancellationToken: Token)
            .GetAsyncEnumerator(Token);

        await ExpectAsync([1], [1]);
        await ExpectAsync([2, 3], [1, 2], [3]);
        await ExpectAsync([-3], [1, 2], []);
        await ExpectAsync([4, 5, 6], [1, 2], [4], [5], [6]);
        await ExpectAsync([-6, -4, 7, 8], [1, 2], [7], [5], [], [8]);
        await ExpectAsync([-8, -5, -7, -2], [1]);

        async Task ExpectAsync(int[] changes, params int[][] now)
        {
            blocks = [[], .. now];
            foreach (int change in changes)
            {
                Assert.True(await watch.MoveNextAsync());
                Assert.Equal(change, Convert.ToInt32(watch.Current.Data, 16) * (watch.Current.Removed ? -1 : 1));
            }
        }

        string HashOf(int number) => string.Join(';', blocks.Take(number + 1).Select(one => string.Join(',', one)));

        string Tip(int number) => $$"""{"number": {{number}}, "hash": "{{HashOf(number)}}"}""";

        IEnumerable<string> LogsFrom(int first) =>
            from block in blocks.Index().Skip(first)
            from log in block.Item.Index()
            select $$"""
                {"blockNumber":"0x{{block.Index}}","logIndex":"0x{{log.Index}}","data":"0x{{log.Item}}","topics":[]}
                """;
    }

    [GeneratedRegex(@"s/0x\w+")]
    private static partial Regex HashInPath();

    /// <summary>The gateway and L1. A request is known by its method, its selector, or the end of its path.</summary>
    private sealed class Server : HttpMessageHandler
    {
        private readonly Func<string, JsonNode?, string?> _answer;

        public Server(Func<string, JsonNode?, string?> answer)
        {
            Uri url = new("http://127.0.0.1:1/bakery/rpc/pck_1");
            Web3 web3 = new(new RpcClient(url, new HttpClient(this, disposeHandler: false)));
            _answer = answer;
            Client = web3.Preconf(new(url)
            {
                L1 = web3,
                Rollup = $"{Vectors["rollup"]}",
                Http = new HttpClient(this, disposeHandler: false),
            });
        }

        public PreconfClient Client { get; }

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            JsonNode? call = request.Content is { } content
                ? JsonNode.Parse(await content.ReadAsStringAsync(cancellationToken))
                : null;
            string path = request.RequestUri!.PathAndQuery.Replace("/bakery/api/v1/", "", StringComparison.Ordinal);
            string key = call is null ? HashInPath().Replace(path, "")
                : $"{call["method"]}" == "eth_call" ? $"{call["params"]![0]!["data"]}"[..10]
                : $"{call["method"]}";
            string? text = _answer(key, call?["params"]);
            text = call is null ? text : $$"""{"jsonrpc": "2.0", "id": 1, "result": {{text}}}""";
            return new(text is null ? HttpStatusCode.NotFound : HttpStatusCode.OK)
            {
                Content = new StringContent(text ?? "{}", Encoding.UTF8, "application/json"),
            };
        }
    }
}
