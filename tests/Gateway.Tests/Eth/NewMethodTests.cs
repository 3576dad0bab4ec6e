using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Methods beyond those that every client has had for years.</summary>
public sealed class NewMethodTests
{
    [Fact]
    public async Task A_filled_transaction_has_all_that_a_wallet_needs_to_sign()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0));
        string from = chain.User(0).ToString();
        JsonElement filled = await chain.ResultAsync("eth_fillTransaction", new { from, to = from, value = "0x1" });
        JsonElement transaction = filled.GetProperty("tx");
        Assert.Equal(("0x1", "0x5208", "0x2", $"0x{TestChain.ChainId:x}"), (Text("nonce"), Text("gas"), Text("type"), Text("chainId")));
        Assert.Equal(JsonValueKind.Null, transaction.GetProperty("gasPrice").ValueKind);
        Transaction signed = new TransactionFields
        {
            ChainId = TestChain.ChainId,
            Nonce = 1,
            GasLimit = 21_000,
            To = chain.User(0),
            Value = 1,
            MaxFeePerGas = Quantity("maxFeePerGas"),
            MaxPriorityFeePerGas = Quantity("maxPriorityFeePerGas"),
        }.Sign(chain.Users[0]);
        await chain.SendAsync(signed);
        await chain.FlashblockAsync();
        Assert.Equal("0x1", (await chain.ResultAsync("eth_getTransactionReceipt", signed.Hash.ToString())).GetProperty("status").GetString());
        JsonElement legacy = (await chain.ResultAsync("eth_fillTransaction", new { from, to = from, gasPrice = "0x5", gas = "0x9999", nonce = "0x7" })).GetProperty("tx");
        Assert.Equal(("0x0", "0x5", "0x9999", "0x7"), (legacy.GetProperty("type").GetString(), legacy.GetProperty("gasPrice").GetString(), legacy.GetProperty("gas").GetString(), legacy.GetProperty("nonce").GetString()));

        string Text(string name) => transaction.GetProperty(name).GetString()!;
        UInt256 Quantity(string name) => UInt256.FromBigEndian(Convert.FromHexString(Text(name)[2..].PadLeft(64, '0')));
    }

    [Fact]
    public async Task Storage_of_several_accounts_comes_in_one_answer()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string contract = (await chain.DeployAsync(Contracts.Counter, 0, 0)).ToString();
        await chain.SendAsync(chain.Transfer(0, 1, Address.Parse(contract), 0, 100_000));
        await chain.FlashblockAsync();
        JsonElement values = await chain.ResultAsync("eth_getStorageValues", new Dictionary<string, string[]> { [contract] = ["0x5", "0x6"], [chain.User(1).ToString()] = ["0x0"] });
        Assert.Equal([$"0x{1:x64}", $"0x{0:x64}"], values.GetProperty(contract).EnumerateArray().Select(value => value.GetString()!));
        (int code, string message, _) = await chain.ErrorAsync("eth_getStorageValues", new { });
        Assert.Equal((-32602, "empty request"), (code, message));
    }

    [Fact]
    public async Task Rules_and_reach_of_the_node_can_be_asked()
    {
        await using TestChain chain = await TestChain.StartAsync();
        JsonElement config = await chain.ResultAsync("eth_config");
        JsonElement current = config.GetProperty("current");
        Assert.Equal(18, current.GetProperty("precompiles").EnumerateObject().Count());
        Assert.Equal("0x0000000000000000000000000000000000000100", current.GetProperty("precompiles").GetProperty("P256VERIFY").GetString());
        Assert.Equal(10, current.GetProperty("forkId").GetString()!.Length);
        Assert.Equal(JsonValueKind.Null, config.GetProperty("next").ValueKind);
        JsonElement capabilities = await chain.ResultAsync("eth_capabilities");
        Assert.Equal(chain.Node.View.Latest.Hash.ToString(), capabilities.GetProperty("head").GetProperty("hash").GetString());
        Assert.Equal("0x0", capabilities.GetProperty("stateproofs").GetProperty("oldestBlock").GetString());
    }

    [Fact]
    public async Task A_precompiled_contract_moves_and_leaves_its_place_to_other_code()
    {
        await using TestChain chain = await TestChain.StartAsync();
        const string Identity = "0x0000000000000000000000000000000000000004";
        const string Elsewhere = "0x0000000000000000000000000000000000123456";
        Dictionary<string, object> moved = new() { [Identity] = new { movePrecompileToAddress = Elsewhere, code = "0x60075f5260205ff3" } };
        Assert.Equal("0xabcd", (await chain.ResultAsync("eth_call", new { to = Elsewhere, data = "0xabcd" }, "latest", moved)).GetString());
        Assert.Equal($"0x{7:x64}", (await chain.ResultAsync("eth_call", new { to = Identity, data = "0xabcd" }, "latest", moved)).GetString());
        Assert.Equal("0xabcd", (await chain.ResultAsync("eth_call", new { to = Identity, data = "0xabcd" }, "latest")).GetString());
        Dictionary<string, object> wrong = new() { [Elsewhere] = new { movePrecompileToAddress = Identity } };
        Assert.Equal($"account {Elsewhere} is not a precompile", (await chain.ErrorAsync("eth_call", new { to = Elsewhere }, "latest", wrong)).Message);
    }

    [Fact]
    public async Task An_account_is_proven_for_every_block_whose_state_is_read()
    {
        await using TestChain chain = await TestChain.StartAsync();
        for (ulong nonce = 0; nonce < 3; nonce++)
        {
            await chain.SendAsync(chain.Transfer(0, nonce));
            await chain.SealAsync();
        }

        for (int number = 0; number <= 3; number++)
        {
            JsonElement proof = await chain.ResultAsync("eth_getProof", chain.User(0).ToString(), Array.Empty<string>(), $"0x{number:x}");
            Assert.Equal($"0x{number:x}", proof.GetProperty("nonce").GetString());
            byte[] root = Convert.FromHexString(proof.GetProperty("accountProof")[0].GetString()![2..]);
            Assert.Equal(chain.Node.View.FindHeader((ulong)number)!.StateRoot, Keccak256.Hash(root));
        }
    }

    [Fact]
    public async Task Calls_are_told_as_a_list_with_their_places()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        Address forwarder = await chain.DeployAsync(Contracts.Forwarder, 0, 1);
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 2, forwarder, 0, 200_000, Convert.FromHexString($"{new string('0', 24)}{counter.ToString()[2..]}")));
        await chain.SealAsync();
        JsonElement calls = await chain.ResultAsync("debug_traceTransaction", hash.ToString(), new { tracer = "flatCallTracer" });
        Assert.Equal(2, calls.GetArrayLength());
        Assert.Equal((1, "[]"), (calls[0].GetProperty("subtraces").GetInt32(), calls[0].GetProperty("traceAddress").GetRawText()));
        Assert.Equal((0, "[0]"), (calls[1].GetProperty("subtraces").GetInt32(), calls[1].GetProperty("traceAddress").GetRawText()));
        Assert.Equal(counter.ToString(), calls[1].GetProperty("action").GetProperty("to").GetString());
        Assert.Equal(chain.Node.View.Latest.Hash.ToString(), calls[1].GetProperty("blockHash").GetString());
        Assert.Equal(hash.ToString(), calls[1].GetProperty("transactionHash").GetString());
        JsonElement entries = await chain.ResultAsync("ots_traceTransaction", hash.ToString());
        Assert.Equal([0, 1], entries.EnumerateArray().Select(entry => entry.GetProperty("depth").GetInt32()));
    }

    [Fact]
    public async Task Otterscan_finds_its_way_through_the_chain()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address contract = await chain.DeployAsync(Contracts.Counter, 0, 0);
        await chain.SealAsync();
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 1, contract, 0, 100_000));
        await chain.SealAsync();
        await chain.SealAsync();
        string user = chain.User(0).ToString();
        Assert.Equal(8, (await chain.ResultAsync("ots_getApiLevel")).GetInt32());
        Assert.True((await chain.ResultAsync("ots_hasCode", contract.ToString(), "latest")).GetBoolean());
        Assert.Equal("0x2", (await chain.ResultAsync("erigon_getHeaderByNumber", 2)).GetProperty("number").GetString());
        Assert.Equal(1, (await chain.ResultAsync("ots_getBlockDetails", 2)).GetProperty("block").GetProperty("transactionCount").GetInt32());
        Assert.Equal(hash.ToString(), (await chain.ResultAsync("ots_getTransactionBySenderAndNonce", user, 1)).GetString());
        Assert.Equal(user, (await chain.ResultAsync("ots_getContractCreator", contract.ToString())).GetProperty("creator").GetString());
        Assert.Equal("0x", (await chain.ResultAsync("ots_getTransactionError", hash.ToString())).GetString());
        JsonElement page = await chain.ResultAsync("ots_getBlockTransactions", 2, 0, 10);
        Assert.Equal(hash.ToString(), page.GetProperty("fullblock").GetProperty("transactions")[0].GetProperty("hash").GetString());
        Assert.Equal(JsonValueKind.Null, page.GetProperty("receipts")[0].GetProperty("logs").ValueKind);
        JsonElement newest = await chain.ResultAsync("ots_searchTransactionsBefore", contract.ToString(), 0, 1);
        Assert.Equal((hash.ToString(), true, false), (newest.GetProperty("txs")[0].GetProperty("hash").GetString(), newest.GetProperty("firstPage").GetBoolean(), newest.GetProperty("lastPage").GetBoolean()));
        Assert.Equal(JsonValueKind.Array, newest.GetProperty("receipts")[0].GetProperty("logs").ValueKind);
        JsonElement older = await chain.ResultAsync("ots_searchTransactionsBefore", contract.ToString(), 2, 10);
        Assert.Equal((1, true), (older.GetProperty("txs").GetArrayLength(), older.GetProperty("lastPage").GetBoolean()));
        JsonElement later = await chain.ResultAsync("ots_searchTransactionsAfter", contract.ToString(), 1, 10);
        Assert.Equal(JsonValueKind.Array, later.GetProperty("receipts")[0].GetProperty("logs").ValueKind);
        Assert.Equal((1, true), (later.GetProperty("txs").GetArrayLength(), later.GetProperty("firstPage").GetBoolean()));
    }

    [Fact]
    public async Task Long_replies_are_compressed_for_clients_that_ask_and_short_ones_are_not()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Assert.Equal("gzip", await EncodingAsync("eth_config"));
        Assert.Null(await EncodingAsync("eth_chainId"));

        async Task<string?> EncodingAsync(string method)
        {
            using HttpRequestMessage request = new(HttpMethod.Post, "/") { Content = new StringContent($$"""{"id":1,"method":"{{method}}"}""", Encoding.UTF8, "application/json") };
            request.Headers.AcceptEncoding.Add(new StringWithQualityHeaderValue("gzip"));
            using HttpResponseMessage response = await chain.Http.SendAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            return response.Content.Headers.ContentEncoding.SingleOrDefault();
        }
    }
}
