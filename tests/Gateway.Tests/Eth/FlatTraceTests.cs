using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Tests.Support;
using Cloud.Testing.L1;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>The trace_ methods, and what Otterscan learns from traces.</summary>
public sealed class FlatTraceTests
{
    private static readonly string[] Calls = ["trace"];
    private static readonly string[] Instructions = ["vmTrace"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Anvil makes its traces with the library that reth uses.</summary>
    [Fact]
    [Trait("Category", "EndToEnd")]
    public async Task Calls_instructions_and_state_diffs_equal_those_of_anvil_in_every_field()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh");
        await using TestChain chain = await TestChain.StartAsync();
        await using AnvilProcess anvil = await AnvilProcess.StartAsync(
            ["--chain-id", TestChain.ChainId.ToString(CultureInfo.InvariantCulture), "--hardfork", "osaka"], Token);
        await anvil.AskAsync("anvil_setBalance", [$"{chain.User(0)}", "0x21e19e0c9bab2400000"], Token);
        string[] programs =
        [
            Contracts.Counter, Contracts.Reverter, Contracts.Destroyer, Contracts.ProxyOf($"0x{4:x40}"),
            "50", "fe", "600156", "5b5f56", "60015f5f3e", // Each halts in its own way.
            "5f5f5f5f600160045af1", // One wei for a precompile.
            "5f5f5f5f60ff60aa5af1", "5f5f60fff0", // More wei than it has, for a call and for a creation.
            "5f5f5f5f600160ab5af1", // One wei for a new account.
            "615f005f525f6002601e5ff55f6002601e5ff5", // The same CREATE2 twice.
            "625f5ffd5f526003601d5ff0", // A creation that reverts.
            "6460015f55005f526005601b5ff0", // A creation that writes a slot.
            "36600e575f5f60015f305afa00005b60015f55", // A write in a static call.
            "00", "600101", "60070c", "6001600281915f5260205f2000", "600763ffffffff51", "60075f5f5f5f5f60aa5af100",
        ];
        List<Transaction> transactions = [chain.Transfer(0, 0, gas: 50_000)];
        foreach (string program in programs)
        {
            ulong nonce = (ulong)transactions.Count;
            Address contract = Execution.Evm.VirtualMachine.ContractAddress(chain.User(0), nonce);
            transactions.Add(chain.Transfer(0, nonce, null, 0, 300_000, Contracts.InitCode(program), creates: true));
            transactions.Add(chain.Transfer(0, nonce + 1, contract, value: 2, gas: 300_000));
        }

        transactions.Add((chain.Transfer(0, (ulong)transactions.Count, gas: 300_000).Fields with
        {
            Type = TransactionType.SetCode,
            Authorizations = [Authorization.Sign(TestChain.ChainId, chain.User(2), 0, TestChain.KeyOf(7_003))],
        }).Sign(chain.Users[0]));
        foreach (Transaction transaction in transactions)
        {
            await chain.SendAsync(transaction);
            await anvil.AskAsync("eth_sendRawTransactionSync", [$"{transaction.Raw}"], Token);
        }

        await chain.SealAsync();
        List<string> differences = [];
        foreach (Transaction transaction in transactions)
        {
            JsonNode ours = await AskAsync(chain.Address, "trace_transaction", $"{transaction.Hash}");
            JsonNode theirs = await AskAsync(anvil.Address, "trace_transaction", $"{transaction.Hash}");
            string block = $"0x{(int)theirs[0]!["blockNumber"]!:x}";
            Compare(Without(theirs), Without(ours));

            // Anvil replays only whole blocks.
            string[] types = ["stateDiff", "vmTrace"];
            JsonNode replayed = (await AskAsync(anvil.Address, "trace_replayBlockTransactions", block, types))[0]!;
            Compare(
                Without(replayed),
                Without(await AskAsync(chain.Address, "trace_replayTransaction", $"{transaction.Hash}", types)));
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));

        void Compare(JsonNode theirs, JsonNode ours)
        {
            if (!JsonNode.DeepEquals(theirs, ours))
            {
                differences.Add($"anvil {theirs.ToJsonString()}\nours  {ours.ToJsonString()}");
            }
        }

        // The chains differ in their blocks, and so in what the sender pays and who gets it.
        JsonNode Without(JsonNode answer)
        {
            foreach (JsonObject call in (answer as JsonArray ?? []).Cast<JsonObject>())
            {
                Array.ForEach(["blockHash", "blockNumber", "transactionPosition"], name => call.Remove(name));
            }

            if (answer is JsonObject && answer["stateDiff"] is JsonObject diff)
            {
                Address[] paid = [chain.User(0), default, chain.Node.View.Latest.Header.FeeRecipient];
                Array.ForEach(paid, account => diff.Remove($"{account}"));

                // reth leaves out the code of a delegation. A test below has its value.
                (diff[$"{TestChain.AddressOf(TestChain.KeyOf(7_003))}"] as JsonObject)?.Remove("code");
            }

            return answer;
        }

        async Task<JsonNode> AskAsync(Uri node, string method, params object[] parameters)
        {
            using HttpResponseMessage response = await chain.Http.PostAsJsonAsync(
                node, new { jsonrpc = "2.0", id = 1, method, @params = parameters }, Token);
            JsonNode answer = JsonNode.Parse(await response.Content.ReadAsStringAsync(Token))!;
            return answer["result"] ?? throw new InvalidOperationException($"{method}: {answer}");
        }
    }

    /// <summary>The values are those of anvil 1.7.1. A cost of -1 stands for all the gas that is left.</summary>
    [Fact]
    public async Task An_instruction_that_halts_has_the_cost_and_the_stack_of_reth()
    {
        const string Far = "63ffffffff";
        const string Huge = "68010000000000000000";
        const string Static = "36600e575f5f60015f305afa00005b";
        const string Three = "600760086009";
        await using TestChain chain = await TestChain.StartAsync();
        List<string> differences = [];
        foreach ((string code, int gas, int cost, string push) in ((string, int, int, string)[])
        [
            ($"{Three}01", 11, -1, "0x9"), ("600701", 99_000, 3, "0x7"), ($"{Three}56", 99_000, 8, ""),
            ($"{Three}f1", 99_000, 100, ""), ($"{Three}6001f1", 99_000, 100, "0x7"), ($"{Three}fa", 99_000, 100, "0x7"),
            ("60076008f0", 99_000, 0, "0x8"), ($"{Three}f5", 99_000, 5, ""), ("60015fa1", 99_000, 761, ""),
            ($"{Far}51", 99_000, 3, "0xffffffff"), ($"6020{Far}f3", 99_000, 0, ""), ("60015f5f3e", 99_000, 3, ""),
            ($"6020{Far}20", 99_000, 36, "0x20"), ($"{Far}600120", 99_000, -1, "0xffffffff"),
            ($"60205f{Far}37", 99_000, 6, ""), ($"{Huge}5f5f37", 99_000, 3, ""), ($"60205f{Far}5e", 99_000, 6, ""),
            ($"60205f{Far}60aa3c", 99_000, 103, ""), ("60205f5f60aa3c", 1000, -1, ""),
            ($"{Far}60020a", 100, -1, "0xffffffff"), ($"{Three}6020{Far}a1", 99_000, 1006, ""),
            ($"{Three}54", 1000, -1, "0x9"), ($"{Three}55", 2000, 0, ""), ($"{Three}55", 10_000, -1, ""),
            ($"{Three}6020{Far}60205f5f60aa6005f1", 99_000, 103, "0x9"),
            ($"{Three}5f5f5f5f600160aa6005f1", 5000, -1, "0x9"), ($"{Three}6020{Far}5ff0", 99_000, 2, "0x9"),
            ($"{Three}620100005f5ff0", 99_000, 0, "0x9"), ($"{Three}60205f5ff5", 1000, -1, "0x8"),
            ($"{Static}{Three}a1", 99_000, 375, ""), ($"{Static}{Three}f0", 99_000, 0, "0x9"),
            ($"{Static}{Three}5f5f5f5f600160aa6005f1", 99_000, 100, "0x0"),
        ])
        {
            string to = $"0x{0xcc:x40}";
            Dictionary<string, object> codes = new() { [to] = new { code = $"0x{code}" } };
            JsonElement trace = (await chain.ResultAsync(
                "trace_call", new { to, gas = $"0x{21_000 + gas:x}" }, Instructions, "latest", codes))
                .GetProperty("vmTrace");
            JsonElement last = (code.StartsWith(Static, StringComparison.Ordinal)
                ? trace.GetProperty("ops").EnumerateArray().ToArray()[^2].GetProperty("sub")
                : trace).GetProperty("ops").EnumerateArray().Last();
            JsonElement effects = last.GetProperty("ex");
            (int, string) wanted = (cost < 0 ? effects.GetProperty("used").GetInt32() : cost, push);
            (int, string) found =
                (last.GetProperty("cost").GetInt32(), string.Join(' ', effects.GetProperty("push").EnumerateArray()));
            if (found != wanted)
            {
                differences.Add($"{code}: {found}, not {wanted}");
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));

        // The code is too long, and its RETURN has paid for the memory.
        JsonElement creation = await chain.ResultAsync("trace_call", new { data = "0x620100005ff3" }, Instructions);
        Assert.Equal(14_336, creation.GetProperty("vmTrace").GetProperty("ops")[2].GetProperty("cost").GetInt32());

        string hash = $"{await chain.SendAsync(chain.Transfer(0, 0, null, 0, 99_000, [0x01], creates: true))}";
        await chain.SealAsync();
        JsonElement counted = (await chain.ResultAsync("trace_transactionOpcodeGas", hash)).GetProperty("opcodeGas");
        Assert.Equal(3, counted[0].GetProperty("gasUsed").GetInt32());
    }

    [Fact]
    public async Task The_first_call_of_a_transfer_leaves_out_the_intrinsic_gas()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string hash = $"{await chain.SendAsync(chain.Transfer(0, 0, gas: 50_000))}";
        await chain.SealAsync();
        JsonElement first = (await chain.ResultAsync("trace_transaction", hash))[0];
        Assert.Equal($"0x{29_000:x}", first.GetProperty("action").GetProperty("gas").GetString());
        Assert.Equal("0x0", first.GetProperty("result").GetProperty("gasUsed").GetString());
        Assert.True(JsonElement.DeepEquals(first, await chain.ResultAsync("trace_get", hash, (string[])["0x0"])));
        Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync("trace_get", hash, (int[])[1])).ValueKind);
    }

    /// <summary>Here anvil differs from reth, and shows both.</summary>
    [Theory]
    [InlineData("0x5f5f5f5f5f60045af1", 1)]
    [InlineData("0x5f5f5f5f600160045af1", 2)]
    public async Task A_call_of_a_precompile_is_shown_only_if_it_carries_a_value(string code, int calls)
    {
        await using TestChain chain = await TestChain.StartAsync();
        object call = new { from = $"{chain.User(1)}", data = code, value = "0x1" };
        Assert.Equal(calls, (await chain.ResultAsync("trace_call", call, Calls)).GetProperty("trace").GetArrayLength());
    }

    [Fact]
    public async Task Calls_that_are_not_sent_are_traced_each_on_the_state_after_the_one_before()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        object call = new { from = $"{chain.User(1)}", to = $"{counter}" };
        object[] pair = [call, Calls];
        Assert.Equal(Word(1), Output(await chain.ResultAsync("trace_call", call, Calls, "latest")));
        Assert.Equal(
            [Word(1), Word(2), Word(3)],
            (await chain.ResultAsync("trace_callMany", (object[])[pair, pair, pair], "latest"))
                .EnumerateArray().Select(Output));

        Dictionary<string, object> code = new() { [$"{counter}"] = new { code = "0x60075f5260205ff3" } };
        Assert.Equal(Word(7), Output(await chain.ResultAsync("trace_call", call, Calls, "latest", code)));

        string raw = $"{chain.Transfer(1, 0, counter, 0, 100_000).Raw}";
        JsonElement signed = await chain.ResultAsync("trace_rawTransaction", raw, (string[])["stateDiff"]);
        Assert.Equal(Word(1), Output(signed));
        Assert.True(signed.GetProperty("stateDiff").TryGetProperty($"{counter}", out _));
        Assert.Contains(
            "nonce too high",
            (await chain.ErrorAsync("trace_rawTransaction", $"{chain.Transfer(1, 9).Raw}", Calls)).Message,
            StringComparison.Ordinal);

        static string Word(int value) => $"0x{value:x64}";

        static string? Output(JsonElement result) => result.GetProperty("output").GetString();
    }

    [Fact]
    public async Task Calls_above_the_gas_of_one_request_and_malformed_lists_are_refused_by_name()
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Rpc:CallGasLimit"] = "50000");
        object[] pair = [new { to = $"{chain.User(1)}" }, Calls];
        Assert.Equal(2, (await chain.ResultAsync("trace_callMany", (object[])[pair, pair], "latest")).GetArrayLength());
        (int code, string message, _) =
            await chain.ErrorAsync("trace_callMany", (object[])[pair, pair, pair], "latest");
        Assert.Equal((-32005, "the calls need more than 50000 gas together (CallGasLimit)"), (code, message));
        Assert.Equal(-32602, (await chain.ErrorAsync("trace_callMany", pair, "latest")).Code);
        Assert.Equal(-32602, (await chain.ErrorAsync("trace_call", pair[0], (string[])["steps"])).Code);
    }

    /// <summary>reth and anvil confuse the inner traces of such a transaction.</summary>
    [Fact]
    public async Task Each_call_of_a_vm_trace_has_its_own_instructions()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Dictionary<string, object> codes = new()
        {
            [$"0x{0xaa:x40}"] = new { code = $"0x{CallOf("04")}{CallOf("bb")}{CallOf("cc")}" },
            [$"0x{0xbb:x40}"] = new { code = "0x30" },
            [$"0x{0xcc:x40}"] = new { code = $"0x{CallOf("dd")}" },
            [$"0x{0xdd:x40}"] = new { code = "0x33" },
        };
        JsonElement result =
            await chain.ResultAsync("trace_call", new { to = $"0x{0xaa:x40}" }, Instructions, "latest", codes);
        Assert.Equal("CALL(), CALL(ADDRESS()), CALL(CALL(CALLER()))", Show(result.GetProperty("vmTrace")));

        static string CallOf(string address) => $"5f5f5f5f5f60{address}5af1";

        static string Show(JsonElement trace) => trace.ValueKind == JsonValueKind.Null ? "" : string.Join(
            ", ",
            trace.GetProperty("ops").EnumerateArray()
                .Where(static one => one.GetProperty("op").GetString() is "CALL" or "ADDRESS" or "CALLER")
                .Select(static one => $"{one.GetProperty("op")}({Show(one.GetProperty("sub"))})"));
    }

    [Theory]
    [InlineData("0x5b5f56", "MaxTraceSteps")]
    [InlineData("0x5f620fffff525b600656", "response too large")]
    public async Task A_vm_trace_above_a_limit_is_refused_by_name(string code, string words)
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Rpc:MaxTraceSteps"] = "1000");
        (int error, string message, _) = await chain.ErrorAsync("trace_call", new { data = code }, Instructions);
        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.Equal(-32003, error);
    }

    [Fact]
    public async Task A_contract_that_calls_itself_as_deep_as_the_gas_allows_can_be_traced()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address deep = await chain.DeployAsync("5f5f5f5f5f305af1", 0, 0);
        (object call, object tree) = (new { to = $"{deep}" }, new { tracer = "callTracer" });
        foreach (object request in (object[])
        [
            new { id = 1, method = "trace_call", @params = (object[])[call, Instructions] },
            new { id = 1, method = "debug_traceCall", @params = (object[])[call, "latest", tree] },
        ])
        {
            using HttpResponseMessage response = await chain.Http.PostAsJsonAsync("/", request, Token);
            Assert.Contains("\"result\"", await response.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_filter_without_a_start_begins_at_block_0_and_what_is_unknown_is_null_or_not_found()
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Rpc:MaxTraceBlocks"] = "3");
        for (ulong nonce = 0; nonce < 2; nonce++)
        {
            await chain.SendAsync(chain.Transfer(0, nonce));
            await chain.SealAsync();
        }

        Assert.Equal(2, (await chain.ResultAsync("trace_filter", new { })).GetArrayLength());
        await chain.SendAsync(chain.Transfer(0, 2));
        await chain.SealAsync();
        Assert.Equal(2, (await chain.ResultAsync("trace_filter", new { toBlock = "0x2" })).GetArrayLength());
        Assert.Equal(
            (-32005, "query exceeds max block range 3 (MaxTraceBlocks); give fromBlock, which is 0 by default", null),
            await chain.ErrorAsync("trace_filter", new { }));
        string hash = $"0x{7:x64}";
        foreach (object[] request in (object[][])
        [
            ["trace_replayTransaction", hash, Calls],
            ["trace_block", "0x9"],
            ["trace_replayBlockTransactions", "0x9", Calls],
            ["trace_transaction", hash],
            ["trace_transactionOpcodeGas", hash],
        ])
        {
            Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync((string)request[0], request[1..])).ValueKind);
        }

        (int, string, string?) missing = (-32001, "block not found: 0x9", null);
        Assert.Equal(missing, await chain.ErrorAsync("trace_filter", new { toBlock = "0x9" }));
        Assert.Equal(missing, await chain.ErrorAsync("trace_call", new { }, Calls, "0x9"));
        Assert.Equal(missing, await chain.ErrorAsync("trace_blockOpcodeGas", "0x9"));
    }

    [Fact]
    public async Task A_replay_names_its_transaction_and_only_that_of_a_block_leaves_out_the_code()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address called = await chain.DeployAsync("6001", 0, 0);
        await chain.SealAsync();
        string hash = $"{await chain.SendAsync(chain.Transfer(1, 0, called, 0, 50_000))}";
        await chain.SealAsync();
        Assert.Equal((hash, "0x6001"), Read(await chain.ResultAsync("trace_replayTransaction", hash, Instructions)));
        Assert.Equal(
            (hash, "0x"), Read((await chain.ResultAsync("trace_replayBlockTransactions", "0x2", Instructions))[0]));

        static (string?, string?) Read(JsonElement replay) => (
            replay.GetProperty("transactionHash").GetString(),
            replay.GetProperty("vmTrace").GetProperty("code").GetString());
    }

    [Theory]
    [InlineData("5f5ffd", 1)]
    [InlineData("fe", 0)]
    public async Task A_filter_finds_a_creation_by_its_address_if_it_reverts_but_not_if_it_halts(string code, int found)
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0, null, 0, 99_000, Convert.FromHexString(code), creates: true));
        await chain.SealAsync();
        string[] toAddress = [$"{Execution.Evm.VirtualMachine.ContractAddress(chain.User(0), 0)}"];
        Assert.Equal(found, (await chain.ResultAsync("trace_filter", new { toAddress })).GetArrayLength());
    }

    /// <summary>The second contract destroys itself at once, and reth leaves it out.</summary>
    [Theory]
    [InlineData("00", "code", """{"*":{"from":"0x","to":"0x"}}""")]
    [InlineData("33ff", "balance", """{"*":{"from":"0x7","to":"0x0"}}""")]
    public async Task A_state_diff_shows_a_creation_at_an_address_with_ether(string code, string field, string diff)
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address created = Execution.Evm.VirtualMachine.ContractAddress(chain.User(0), 1);
        await chain.SendAsync(chain.Transfer(0, 0, created, value: 7));
        Hash256 hash =
            await chain.SendAsync(chain.Transfer(0, 1, null, 0, 99_000, Convert.FromHexString(code), creates: true));
        await chain.SealAsync();
        JsonElement replayed = await chain.ResultAsync("trace_replayTransaction", $"{hash}", (string[])["stateDiff"]);
        Assert.Equal(diff, replayed.GetProperty("stateDiff").GetProperty($"{created}").GetProperty(field).GetRawText());
    }

    [Fact]
    public async Task A_state_diff_shows_the_code_of_a_delegation()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Hash256 hash = await chain.SendAsync((chain.Transfer(0, 0, gas: 300_000).Fields with
        {
            Type = TransactionType.SetCode,
            Authorizations = [Authorization.Sign(TestChain.ChainId, chain.User(2), 0, chain.Users[3])],
        }).Sign(chain.Users[0]));
        await chain.SealAsync();
        JsonElement replayed = await chain.ResultAsync("trace_replayTransaction", $"{hash}", (string[])["stateDiff"]);
        Assert.Equal(
            $$$"""{"*":{"from":"0x","to":"0xef0100{{{chain.User(2).ToString()[2..]}}}"}}""",
            replayed.GetProperty("stateDiff").GetProperty($"{chain.User(3)}").GetProperty("code").GetRawText());
    }

    [Fact]
    public async Task The_gas_of_opcodes_leaves_out_that_of_the_calls_that_they_make()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        Address forwarder = await chain.DeployAsync(Contracts.Forwarder, 0, 1);
        await chain.SealAsync();
        byte[] target = [.. new byte[12], .. counter.ToArray()];
        string hash = $"{await chain.SendAsync(chain.Transfer(1, 0, forwarder, 0, 200_000, target))}";
        await chain.SealAsync();

        JsonElement counted = await chain.ResultAsync("trace_transactionOpcodeGas", hash);
        Dictionary<string, (int Count, int Gas)> opcodes = counted.GetProperty("opcodeGas").EnumerateArray()
            .ToDictionary(
                one => one.GetProperty("opcode").GetString()!,
                one => (one.GetProperty("count").GetInt32(), one.GetProperty("gasUsed").GetInt32()));

        // A cold account, and one word of memory for the result.
        Assert.Equal((1, 2600 + 3), opcodes["CALL"]);
        Assert.Equal((1, 20_000), opcodes["SSTORE"]);
        JsonElement root = (await chain.ResultAsync("trace_transaction", hash))[0].GetProperty("result");
        Assert.Equal($"0x{opcodes.Values.Sum(one => one.Gas):x}", root.GetProperty("gasUsed").GetString());
        JsonElement block = await chain.ResultAsync("trace_blockOpcodeGas", "0x2");
        Assert.True(JsonElement.DeepEquals(counted, block.GetProperty("transactions")[0]));
    }

    [Fact]
    public async Task A_contract_from_a_factory_has_that_factory_and_its_transaction_as_its_creator()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address factory = await chain.DeployAsync(Contracts.Creator, 0, 0);
        await chain.SealAsync();
        await chain.SendAsync(chain.Transfer(1, 0));
        byte[] initCode = Contracts.InitCode(Contracts.Counter);
        string hash = $"{await chain.SendAsync(chain.Transfer(1, 1, factory, 0, 500_000, initCode))}";
        await chain.SealAsync();
        await chain.SealAsync();

        JsonElement creation = (await chain.ResultAsync("trace_transaction", hash))[1].GetProperty("result");
        JsonElement found =
            await chain.ResultAsync("ots_getContractCreator", creation.GetProperty("address").GetString());
        Assert.Equal(
            (hash, $"{factory}"), (found.GetProperty("hash").GetString(), found.GetProperty("creator").GetString()));
        Assert.Equal(
            JsonValueKind.Null, (await chain.ResultAsync("ots_getContractCreator", $"{chain.User(1)}")).ValueKind);
    }
}
