using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Replica.Options;
using Cloud.Replica.Views;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>The address index, and the JSON-RPC methods that read it.</summary>
public sealed class AddressHistoryTests
{
    private const string Before = "ots_searchTransactionsBefore";
    private const string After = "ots_searchTransactionsAfter";
    private const string Tokens = "preconf_getTokenContracts";

    private static readonly Address Receiver = Address.Parse("0x00000000000000000000000000000000000000a2");

    // Logs a transfer from the caller to the address in the first word of its input.
    private static readonly string TokenCode =
        $"5f35337f{Keccak256.Hash("Transfer(address,address,uint256)"u8).ToString()[2..]}60205fa300";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pages_run_through_indexed_blocks_and_blocks_in_memory_in_both_directions()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        List<string> sent = [];
        for (ulong round = 0; round < 4; round++)
        {
            sent.Add((await chain.SendAsync(chain.Transfer(0, 2 * round, Receiver))).ToString());
            sent.Add((await chain.SendAsync(chain.Transfer(0, (2 * round) + 1, Receiver))).ToString());
            await chain.SendAsync(chain.Transfer(1, round));
            await (round < 2 ? SettleAsync(chain) : chain.SealAsync());
        }

        AddressIndex index = CatchUp(chain);
        Assert.Equal((0UL, chain.Node.View.Recent[0].Number), (index.ReadRange()!.Low, index.ReadRange()!.High));
        foreach (Address address in (Address[])[Receiver, chain.User(0)])
        {
            // A page ends with a whole block, so each has both transactions of a round.
            Assert.Equal(sent.Chunk(2).Select(Newest).Reverse(), await PagesAsync(chain, Before, address));
            Assert.Equal(sent.Chunk(2).Select(Newest), await PagesAsync(chain, After, address));
        }

        Assert.Empty(Hashes(await chain.ResultAsync(After, Receiver.ToString(), ulong.MaxValue, 10)));
        Assert.Equal(8, Hashes(await chain.ResultAsync(Before, Receiver.ToString(), ulong.MaxValue, 10)).Length);
        Assert.Contains(
            "1 to 1000",
            (await chain.ErrorAsync(Before, Receiver.ToString(), 0, 1001)).Message,
            StringComparison.Ordinal);

        static string[] Newest(string[] pair) => [pair[1], pair[0]];
    }

    [Fact]
    public async Task An_account_has_the_transactions_in_which_a_contract_paid_called_or_created_it()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        Address[] accounts = [Receiver, chain.User(1), chain.User(2)];

        // As init code: pays the first account, calls the second, creates a contract, and leaves the rest to the third.
        string[] hex = [.. accounts.Select(static account => $"{account}"[2..])];
        byte[] code = Convert.FromHexString($"5f5f5f5f600173{hex[0]}5af15f5f5f5f73{hex[1]}5afa5f5f5ff073{hex[2]}ff");
        await chain.SendAsync(chain.Transfer(0, 0, chain.User(0)));
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 1, value: 9, gas: 300_000, data: code, creates: true));
        Address creator = VirtualMachine.ContractAddress(chain.User(0), 1);
        await chain.SealAsync();
        await AssertListedAsync();
        await SettleAsync(chain);
        Assert.NotNull(CatchUp(chain).FindNearest(Receiver, 0, isDescending: false));
        await AssertListedAsync();

        async Task AssertListedAsync()
        {
            foreach (Address account in accounts.Append(VirtualMachine.ContractAddress(creator, 1)))
            {
                Assert.Equal([$"{hash}"], Hashes(await chain.ResultAsync(Before, $"{account}", 0, 10)));
            }
        }
    }

    [Fact]
    public async Task A_search_reads_no_indexed_block_that_the_index_does_not_name()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0, Receiver));
        await SettleAsync(chain);
        Hash256 named = await chain.SendAsync(chain.Transfer(0, 1, Receiver));
        await SettleAsync(chain);

        // This index claims every block, and has entries of one. A search that read the others would find two.
        BlockView block = chain.Node.View.FindTransaction(named)!.Block;
        using AddressIndex index = new(Path.Combine(chain.Node.Options.DataFolder, "partial"));
        index.Add([block], new IndexedRange(0, chain.Node.View.Latest.Number, chain.Node.View.Latest.Hash), 0);
        Assert.Single(Search(index).Transactions);
        Assert.Equal(2, Search(null).Transactions.Count);

        // The index of another chain is not used.
        index.Add([], new IndexedRange(0, chain.Node.View.Latest.Number, Keccak256.OfEmpty), 0);
        Assert.Equal(2, Search(index).Transactions.Count);

        HistoryPage.Found Search(AddressIndex? used) => Assert.IsType<HistoryPage.Found>(
            new AddressHistory(used, new ChainReader(chain.Node), Token).Search(Receiver, 0, 10, isDescending: true));
    }

    [Fact]
    public async Task Without_the_index_a_search_ends_at_its_limit_with_a_short_page_or_a_refusal()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0, Receiver));
        await SettleAsync(chain);

        HistoryPage.Found page = Assert.IsType<HistoryPage.Found>(Limited().Search(Receiver, 0, 10, false));
        Assert.Equal((1, false), (page.Transactions.Count, page.IsAtEnd));
        HistoryPage.Refused refused = Assert.IsType<HistoryPage.Refused>(Limited().Search(Receiver, 0, 10, true));
        Assert.Equal(-32005, refused.Error.Code);
        Assert.Contains("address index", refused.Error.Message, StringComparison.Ordinal);
        Assert.Equal(-32005, Limited().FindTokens(Receiver, Address.Zero, 10, out _)?.Code);

        AddressHistory Limited() => new(null, new ChainReader(chain.Node), Token) { MaxScannedBlocks = 2 };
    }

    [Fact]
    public async Task A_transaction_that_a_reorganisation_moves_is_listed_once_in_its_new_block()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        string hash = (await chain.SendAsync(chain.Transfer(0, 0, Receiver))).ToString();
        await chain.SealAsync();
        CatchUp(chain);
        Assert.Equal([hash], Hashes(await chain.ResultAsync(Before, Receiver.ToString(), 0, 10)));

        // Its slot never gets to L1.
        chain.Manual!.Advance(TimeSpan.FromSeconds(60));
        await chain.L1BlockAsync();
        await TestChain.UntilAsync(() => chain.Node.View.Latest.Number == 0);
        Assert.Empty(Hashes(await chain.ResultAsync(Before, Receiver.ToString(), 0, 10)));

        string other = (await chain.SendAsync(chain.Transfer(1, 0))).ToString();
        await SettleAsync(chain);
        CatchUp(chain);
        JsonElement listed = Assert.Single(
            (await chain.ResultAsync(Before, Receiver.ToString(), 0, 10)).GetProperty("txs").EnumerateArray());
        Assert.Equal((await chain.ResultAsync("eth_getTransactionByHash", hash)).GetRawText(), listed.GetRawText());
        Assert.Equal([other], Hashes(await chain.ResultAsync(Before, chain.User(1).ToString(), 0, 10)));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("damaged")]
    [InlineData("foreign")]
    public async Task An_index_that_is_missing_damaged_or_of_another_chain_is_built_from_the_blocks(string state)
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await chain.SendAsync(chain.Transfer(0, 0, Receiver));
        await SettleAsync(chain);
        AddressIndexer first = chain.Services.GetRequiredService<AddressIndexer>();
        await chain.Services.GetServices<IHostedService>().OfType<DutyHost>().Single(host => host.Service == first)
            .StopAsync(Token);
        AddressIndex index = CatchUp(chain);
        index.Add([], new IndexedRange(0, 2, Keccak256.OfEmpty), 0);
        first.Dispose();
        string folder = Path.Combine(chain.Node.Options.DataFolder, AddressIndexer.FolderName);
        if (state == "missing")
        {
            Directory.Delete(folder, recursive: true);
        }
        else if (state == "damaged")
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "CURRENT"), new string('x', 20_000), Token);
        }

        AlarmRegistry alarms = new(TimeProvider.System);
        using AddressIndexer second = new(chain.Node, alarms, TimeProvider.System, NullLogger<AddressIndexer>.Instance);
        TestDuties running = await TestDuties.StartAsync(second);
        IndexedRange whole = new(0, chain.Node.View.Latest.Number, chain.Node.View.Latest.Hash);
        await TestChain.UntilAsync(() => second.Index?.ReadRange() == whole, () => string.Join(' ', alarms.Active));
        await running.DisposeAsync();
        Assert.Equal(1UL, second.Index!.FindNearest(Receiver, whole.High, isDescending: true)?.Block);
    }

    [Fact]
    public async Task A_search_that_meets_a_damaged_entry_reads_the_blocks_and_the_index_is_built_again()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 0, Receiver));
        await SettleAsync(chain);
        AddressIndex damaged = CatchUp(chain);
        AddressHistory running = new(damaged, new ChainReader(chain.Node), Token);

        damaged.Store.Flush();
        MappedFile.Flip(damaged.Store.Directory, Receiver.ToArray()[^4..], "*.sst");

        Assert.Equal([hash.ToString()], Hashes(await chain.ResultAsync(Before, Receiver.ToString(), 0, 10)));
        Assert.NotSame(damaged, CatchUp(chain));
        Assert.Equal(1UL, CatchUp(chain).FindNearest(Receiver, 0, isDescending: false)?.Block);
        Assert.Single(Assert.IsType<HistoryPage.Found>(running.Search(Receiver, 0, 10, false)).Transactions);
    }

    [Fact]
    public async Task The_receiver_of_tokens_has_the_transfers_in_its_history_and_the_tokens_in_pages()
    {
        Address[] tokens = [.. Enumerable.Range(0x1000, 30).Select(number => Address.Parse($"0x{number:x40}"))];
        await using StatusChain chain = await StatusChain.StartAsync(change: genesis => genesis with
        {
            Accounts =
            [
                .. genesis.Accounts,
                .. tokens.Select(token => new GenesisAccount(token, UInt256.Zero, 1, Convert.FromHexString(TokenCode))),
            ],
        });

        // Every second token is indexed, and the others are in memory.
        byte[] input = [.. new byte[12], .. Receiver.ToArray()];
        for (int i = 0; i < tokens.Length; i++)
        {
            await chain.SendAsync(chain.Transfer(0, (ulong)i, tokens[(2 * i % 30) + (i / 15)], 0, 50_000, input));
            await (i == 14 ? SettleAsync(chain) : i == 29 ? chain.SealAsync() : Task.CompletedTask);
        }

        CatchUp(chain);
        Assert.Equal(30, Hashes(await chain.ResultAsync(Before, Receiver.ToString(), 0, 100)).Length);
        JsonElement first = await chain.ResultAsync(Tokens, Receiver.ToString());
        JsonElement last = await chain.ResultAsync(Tokens, Receiver.ToString(), first.GetProperty("next").GetString());
        Assert.Equal(tokens[..25], Listed(first));
        Assert.Equal(tokens[25..], Listed(last));
        Assert.Equal(JsonValueKind.Null, last.GetProperty("next").ValueKind);
        Assert.Empty(Listed(await chain.ResultAsync(Tokens, chain.User(0).ToString())));
        Assert.Equal(-32602, (await chain.ErrorAsync(Tokens, Receiver.ToString(), "0x12")).Code);

        static Address[] Listed(JsonElement page) =>
            [.. page.GetProperty("tokens").EnumerateArray().Select(token => Address.Parse(token.GetString()!))];
    }

    [Theory]
    [InlineData(0)]
    [InlineData(64)]
    [Trait("Category", "EndToEnd")]
    public async Task Old_entries_and_creators_outlast_the_state_and_go_with_their_blocks(int keptBlocks)
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: new ReplicaOptions
        {
            BlockHistory = keptBlocks,
            State = new WorldStateOptions { HistoryBlocks = 64 },
        });
        Address contract = await chain.DeployAsync(Contracts.Counter, 0, 0);
        await SettleAsync(chain);
        Assert.NotNull(CatchUp(chain).FindNearest(contract, 0, isDescending: false));
        while (chain.Node.View.OldestState < 2)
        {
            await SettleAsync(chain);
            CatchUp(chain);
        }

        Assert.Equal(keptBlocks == 0, CatchUp(chain).FindNearest(contract, 0, isDescending: false) is not null);
        if (keptBlocks == 0)
        {
            JsonElement created = await chain.ResultAsync("ots_getContractCreator", contract.ToString());
            Assert.Equal(chain.User(0).ToString(), created.GetProperty("creator").GetString());
        }
        else
        {
            Assert.Equal(4444, (await chain.ErrorAsync(Before, contract.ToString(), 0, 10)).Code);
            Assert.Equal(4444, (await chain.ErrorAsync("ots_getContractCreator", contract.ToString())).Code);
        }
    }

    [Fact]
    public async Task A_user_operation_is_found_before_its_block_is_indexed_and_afterwards()
    {
        // This EntryPoint ends the operation whose hash is the calldata.
        Address entryPoint = UserOperations.EntryPoints[0];
        Bytes code = Bytes.FromHex($"0x5f335f357f{$"{UserOperations.Topic}"[2..]}60805fa400");
        await using StatusChain chain = await StatusChain.StartAsync(
            change: genesis => genesis with { Accounts = [.. genesis.Accounts, new(entryPoint, default, 1, code)] });
        Hash256 operation = Keccak256.Hash("an operation"u8);

        // Anybody can give the operation's stand-in an earlier transaction.
        await chain.SendAsync(chain.Transfer(0, 0, Participants.StandInFor(operation)));
        await chain.SealAsync();
        Assert.Equal(JsonValueKind.Null, (await FindAsync()).ValueKind);
        Hash256 sent = await chain.SendAsync(chain.Transfer(0, 1, entryPoint, 0, 100_000, operation.ToArray()));
        await chain.SealAsync();
        Assert.Contains($"{sent}", $"{await FindAsync()}", StringComparison.Ordinal);

        await SettleAsync(chain);
        Assert.Equal(chain.Node.View.Latest.Number, CatchUp(chain).ReadRange()!.High);
        Assert.Contains($"{sent}", $"{await FindAsync()}", StringComparison.Ordinal);

        // Null would say that no block has the operation, which a search of the newest blocks cannot know.
        ChainReader reader = chain.Services.GetRequiredService<ChainReader>();
        AddressHistory unindexed = new(null, reader, Token);
        Assert.Contains("does not have block", unindexed.FindGap(1)?.Message, StringComparison.Ordinal);
        Assert.Null(unindexed.FindGap(chain.Node.View.Latest.Number));
        Assert.Null(new AddressHistory(CatchUp(chain), reader, Token).FindGap(1));

        Task<JsonElement> FindAsync() => chain.ResultAsync("eth_getUserOperationReceipt", $"{operation}");
    }

    /// <summary>Ends the slot, and waits until its blocks are stored.</summary>
    private static async Task SettleAsync(StatusChain chain)
    {
        do
        {
            await chain.SealAsync();
        }
        while (!chain.Node.View.Latest.Proposal!.Header.IsLast);

        await chain.LandAsync(await chain.ProposeCheckpointAsync());
        await chain.FinalizeAsync();
        await TestChain.UntilAsync(() => chain.Node.View.Recent.Length == 1, () => $"{chain.Node.View.Tips}");
    }

    private static AddressIndex CatchUp(TestChain chain)
    {
        AddressIndexer indexer = chain.Services.GetRequiredService<AddressIndexer>();
        for (int steps = 0; indexer.Step(Token); steps++)
        {
            Assert.InRange(steps, 0, 100);
        }

        return indexer.Index!;
    }

    /// <summary>Follows pages of one transaction to the end, as Otterscan does.</summary>
    private static async Task<List<string[]>> PagesAsync(TestChain chain, string method, Address address)
    {
        List<string[]> pages = [];
        for (string bound = "0x0"; ;)
        {
            JsonElement page = await chain.ResultAsync(method, address.ToString(), bound, 1);
            if (Hashes(page) is { Length: > 0 } hashes)
            {
                pages.Add(hashes);
            }

            if (page.GetProperty(method == Before ? "lastPage" : "firstPage").GetBoolean())
            {
                return pages;
            }

            bound = page.GetProperty("txs")[0].GetProperty("blockNumber").GetString()!;
        }
    }

    private static string[] Hashes(JsonElement page) =>
        [.. page.GetProperty("txs").EnumerateArray().Select(found => found.GetProperty("hash").GetString()!)];
}
