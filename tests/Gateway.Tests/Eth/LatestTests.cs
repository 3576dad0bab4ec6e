using System.Net.Http.Json;
using System.Text.Json;
using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>What a client reads at latest works together, also between a receipt and the seal of its block.</summary>
public sealed class LatestTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_proof_after_a_receipt_has_the_balance_and_the_state_root_of_latest()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        string user = $"{chain.User(0)}";
        string? balance = (await chain.ResultAsync("eth_getBalance", user, "latest")).GetString();
        Task<JsonElement> proof = chain.ResultAsync("eth_getProof", user, Array.Empty<string>(), "latest");

        // The proof of an account that the open block has not changed needs no seal.
        JsonElement other = await chain.ResultAsync("eth_getProof", $"{chain.User(5)}", Array.Empty<string>());
        Assert.Equal(chain.Node.View.Latest.Header.StateRoot, RootOf(other));

        await chain.SealAsync();
        Assert.Equal(balance, (await proof).GetProperty("balance").GetString());
        Assert.Equal(chain.Node.View.Latest.Header.StateRoot, RootOf(await proof));
    }

    [Fact]
    public async Task A_header_a_balance_and_a_proof_in_one_batch_are_of_one_block()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        string user = $"{chain.User(0)}";
        object[] batch =
        [
            new { id = 1, method = "eth_getBlockByNumber", @params = (object[])["latest", false] },
            new { id = 2, method = "eth_getBalance", @params = (object[])[user, "latest"] },
            new { id = 3, method = "eth_getProof", @params = (object[])[user, Array.Empty<string>(), "latest"] },
        ];
        Task<HttpResponseMessage> asked = chain.Http.PostAsJsonAsync("/", batch, Token);
        await chain.ResultAsync("eth_getProof", $"{chain.User(5)}", Array.Empty<string>());
        await chain.SealAsync();
        using HttpResponseMessage response = await asked;
        JsonElement[] results =
        [
            .. (await response.Content.ReadFromJsonAsync<JsonElement[]>(Token))!
                .Select(static answer => answer.GetProperty("result")),
        ];
        Assert.Equal(results[1].GetString(), results[2].GetProperty("balance").GetString());
        Assert.Equal(results[0].GetProperty("stateRoot").GetString(), $"{RootOf(results[2])}");
    }

    [Fact]
    public async Task A_proof_has_the_receipt_of_its_own_batch()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Transaction sent = chain.Transfer(0, 0);
        object[] batch =
        [
            new { id = 1, method = "eth_sendRawTransactionSync", @params = (object[])[$"{sent.Raw}"] },
            new { id = 2, method = "eth_getProof", @params = (object[])[$"{chain.User(0)}", Array.Empty<string>()] },
        ];
        Task<HttpResponseMessage> asked = chain.Http.PostAsJsonAsync("/", batch, Token);
        await TestChain.UntilAsync(() => chain.Node.FindReport(sent.Hash) is not null);
        await chain.FlashblockAsync();
        await chain.ResultAsync("eth_getProof", $"{chain.User(5)}", Array.Empty<string>());
        await chain.SealAsync();
        using HttpResponseMessage response = await asked;
        JsonElement[] answers = (await response.Content.ReadFromJsonAsync<JsonElement[]>(Token))!;
        Assert.Equal("0x1", answers[1].GetProperty("result").GetProperty("nonce").GetString());
    }

    [Fact]
    public async Task A_simulation_after_a_receipt_follows_the_latest_header_and_has_the_transaction()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        object[] calls = [new { from = $"{chain.User(0)}", to = $"{chain.User(1)}" }];
        object[] blockStateCalls = [new { blockOverrides = new { number = "0x2" }, calls }];
        JsonElement block = (await chain.ResultAsync(
            "eth_simulateV1", new { blockStateCalls, returnFullTransactions = true }, "latest"))[0];
        Assert.Equal($"{chain.Node.View.Latest.Hash}", block.GetProperty("parentHash").GetString());
        Assert.Equal($"0x{chain.Node.View.Pending!.Header.Timestamp:x}", block.GetProperty("timestamp").GetString());
        Assert.Equal("0x1", block.GetProperty("transactions")[0].GetProperty("nonce").GetString());
    }

    [Fact]
    public async Task Explorers_searchers_and_filters_get_the_block_of_a_receipt()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string filter = (await chain.ResultAsync("eth_newFilter", new { fromBlock = "0x0" })).GetString()!;
        byte[] logs = Convert.FromHexString(Contracts.Logger);
        await chain.SendAsync(chain.Transfer(0, 0, gas: 100_000, data: logs, creates: true));
        await chain.FlashblockAsync();
        string[] txs = [$"{chain.Transfer(0, 1).Raw}"];
        Task<JsonElement>[] asked =
        [
            chain.ResultAsync("eth_getFilterLogs", filter),
            chain.ResultAsync("ots_getBlockDetails", 1),
            chain.ResultAsync("ots_getBlockTransactions", 1, 0, 25),
            chain.ResultAsync("ots_hasCode", $"{chain.User(0)}", 1),
            chain.ResultAsync("erigon_getHeaderByNumber", 1),
            chain.ResultAsync("eth_callBundle", new { txs, stateBlockNumber = "0x1" }),
        ];

        // The block that a bundle pretends to be in is not waited for.
        await chain.ResultAsync("eth_callBundle", new { txs, blockNumber = "0x1" });
        await chain.SealAsync();
        JsonElement[] answers = await Task.WhenAll(asked);
        Assert.Equal(1, answers[0].GetArrayLength());
        Assert.DoesNotContain(answers, static answer => answer.ValueKind == JsonValueKind.Null);
    }

    private static async Task<TestChain> StartWithReceiptAsync()
    {
        TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        await chain.SendAsync(chain.Transfer(0, 0));
        await chain.FlashblockAsync();
        return chain;
    }

    private static Hash256 RootOf(JsonElement proof) =>
        Keccak256.Hash(Convert.FromHexString(proof.GetProperty("accountProof")[0].GetString()![2..]));
}
