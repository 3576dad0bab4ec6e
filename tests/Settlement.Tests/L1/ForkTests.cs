using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Tests.Support;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.L1;

/// <summary>An L1 of six blocks that has Amsterdam's headers from block 3, and an unknown field from block 5.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ForkTests : IDisposable
{
    private static readonly L1Habits Forks = new() { Forks = [3, 5] };

    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _otherFolder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _folder.Dispose();
        _otherFolder.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_chain_is_followed_through_Amsterdam_and_a_fork_that_is_unknown(bool servesRawHeaders)
    {
        await using LocalL1 l1 = await StartAsync(_folder, Forks with { ServesRawHeaders = servesRawHeaders });
        L1HeadTracker tracker = new(l1.Client, await BlockAsync(l1.Client, 1));

        L1HeadChange change = await tracker.PollAsync(Cancel);

        Assert.True(change.IsComplete);
        Assert.Equal(
            [
                (L1Fork.Osaka, ""), (L1Fork.Amsterdam, ""), (L1Fork.Amsterdam, ""),
                (L1Fork.Unknown, "futureRoot1"), (L1Fork.Unknown, "futureRoot1"),
            ],
            change.Added.Select(block => (block.Fork, block.UnknownFields)));
    }

    [Fact]
    public async Task Raw_headers_give_the_same_blocks_and_show_an_unknown_fork_by_the_place_of_its_field()
    {
        await using LocalL1 l1 = await StartAsync(_folder, Forks with { ServesRawHeaders = true });
        await using L1Front front = await L1Front.StartAsync(l1.Address);
        front.HeaderMethods = "none but the proxy's";
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([front.Address], TimeProvider.System);
        L1Client raw = new(rpc);

        Assert.Equal(await BlockAsync(l1.Client, 2), await BlockAsync(raw, 2));
        Assert.Equal(await BlockAsync(l1.Client, 4), await BlockAsync(raw, 4));
        L1Block unknown = await BlockAsync(l1.Client, 6) with { UnknownFields = "field24" };
        Assert.Equal(unknown, await raw.GetBlockAsync(unknown.Hash, Cancel));
        Assert.Null(await raw.GetBlockAsync(BlockTag.Of(7), Cancel));
    }

    [Theory]
    [InlineData(2, "gasLimit", "does not give its hash")]
    [InlineData(4, "slotNumber", "does not give its hash")]
    [InlineData(6, "gasLimit", "differs from its raw header")]
    public async Task A_wrong_header_is_refused_under_every_fork(ulong number, string field, string words)
    {
        await using LocalL1 l1 = await StartAsync(_folder, Forks with { ServesRawHeaders = true });
        using FailoverJsonRpc rpc = Connect(l1);

        L1Client client = new(Changing(rpc, field));

        Assert.Contains(
            words, await LieInAsync(client.GetBlockAsync(BlockTag.Of(number), Cancel)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_raw_headers_a_header_with_unknown_fields_is_compared_with_the_other_endpoints()
    {
        await using LocalL1 l1 = await StartAsync(_folder, Forks);
        using FailoverJsonRpc honest = Connect(l1);
        using FailoverJsonRpc both =
            new([Changing(honest, "gasLimit"), honest], 1, default, default, TimeProvider.System);

        string lie = await LieInAsync(new L1Client(both).GetBlockAsync(BlockTag.Of(6), Cancel));

        Assert.Contains($"differs from the one that {honest.Endpoint} has", lie, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_header_whose_bloom_has_no_bytes_is_of_an_unknown_fork_and_may_have_any_event()
    {
        await using LocalL1 l1 = await StartAsync(_folder, new L1Habits { Forks = [3], EmptyBloomsFrom = 3 });
        using FailoverJsonRpc rpc = Connect(l1);

        L1Block block = await BlockAsync(l1.Client, 4);

        Assert.Equal((L1Fork.Unknown, "an empty logsBloom"), (block.Fork, block.UnknownFields));
        Assert.True(block.LogsBloom.MayContain(Anvil.Rich.ToArray()));
        string lie = await LieInAsync(new L1Client(Changing(rpc, "gasLimit")).GetBlockAsync(BlockTag.Of(4), Cancel));
        Assert.Contains("does not give its hash", lie, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_the_hash_does_not_cover_is_no_sign_of_a_fork()
    {
        await using LocalL1 l1 = await StartAsync(_folder, Forks);
        using FailoverJsonRpc rpc = Connect(l1);
        Assert.Equal(L1Fork.Amsterdam, (await BlockAsync(new L1Client(Changing(rpc, "providerNote")), 4)).Fork);
    }

    [Fact]
    public async Task Nothing_is_paid_through_an_endpoint_that_stayed_on_the_other_side_of_a_fork()
    {
        await using LocalL1 stale = await StartAsync(_folder, null);
        await using LocalL1 forked = await StartAsync(_otherFolder, Forks with { Forks = [3] });
        using FailoverJsonRpc rpc = Connect(stale, forked);
        L1Sender sender = new(
            new L1Client(rpc), LocalL1.Rich, Anvil.ChainId, TimeSpan.Zero, TimeSpan.Zero, TimeProvider.System);

        SenderOutcome outcome = await sender.SendAsync(new L1Request(Anvil.Rich, default, 1UL), Cancel);

        Assert.Matches(
            $"{stale.Address.Port}.*other side of that fork and needs an upgrade",
            Assert.IsType<SenderOutcome.NotSent>(outcome).Message);
        Assert.Equal(0UL, await stale.Client.GetNonceAsync(Anvil.Rich, BlockTag.Pending, Cancel));
    }

    [Fact]
    public async Task Expired_history_is_asked_of_the_next_endpoint_and_the_first_stays_first()
    {
        DateTimeOffset begin = TimeProvider.System.GetUtcNow();
        await using LocalL1 pruned = await StartAsync(_folder, new L1Habits { HistoryBlocks = 2 }, begin);
        await using LocalL1 archive = await StartAsync(_otherFolder, null, begin);
        using FailoverJsonRpc rpc = Connect(pruned, archive);
        L1Client client = new(rpc);

        Assert.Equal(await BlockAsync(archive.Client, 1), await BlockAsync(client, 1));
        Assert.Equal(await BlockAsync(pruned.Client, 6), await BlockAsync(client, 6));
        Assert.EndsWith($":{pruned.Address.Port}", client.Endpoint.TrimEnd('/'), StringComparison.Ordinal);
        L1Exception failure = await Assert.ThrowsAsync<L1Exception>(
            () => pruned.Client.GetLogsAsync(new LogFilter(Anvil.Rich, 1, 6), Cancel));
        Assert.Contains("Add an endpoint with full history", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Geths_answer_while_it_indexes_means_that_there_is_no_receipt_yet() =>
        Assert.Null(await new L1Client(new IndexingRpc()).GetReceiptAsync(default, Cancel));

    [Fact]
    public async Task A_local_L1_keeps_its_forks_and_hashes_through_a_restart()
    {
        L1Block last;
        await using (LocalL1 l1 = await StartAsync(_folder, Forks))
        {
            last = await BlockAsync(l1.Client, 6);
        }

        await using LocalL1 again = await StartAsync(_folder, null);
        Assert.Equal(last.Hash, (await again.Client.GetBlockAsync(last.Hash, Cancel))!.Hash);
    }

    /// <summary>Two that begin at the same time have the same blocks, up to a fork.</summary>
    private static async Task<LocalL1> StartAsync(TemporaryFolder folder, L1Habits? habits, DateTimeOffset? at = null)
    {
        DateTimeOffset begin = at ?? TimeProvider.System.GetUtcNow();
        LocalL1 l1 = await LocalL1.StartWithAsync(folder.Path, begin, habits, Cancel);
        using HttpJsonRpc rpc = new(l1.Address, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
        for (int block = 1; block <= 6; block++)
        {
            _ = await rpc.CallAsync("evm_mine", [begin.ToUnixTimeSeconds() + block], Cancel);
        }

        return l1;
    }

    private static FailoverJsonRpc Connect(params LocalL1[] endpoints) =>
        FailoverJsonRpc.Connect(endpoints.Select(l1 => l1.Address), TimeProvider.System);

    private static async Task<L1Block> BlockAsync(IL1Client client, ulong number) =>
        (await client.GetBlockAsync(BlockTag.Of(number), Cancel))!;

    private static async Task<string> LieInAsync(Task request) =>
        Assert.IsType<L1Failure.Lie>(await request.FailureAsync()).Message;

    private static LyingRpc Changing(IJsonRpc rpc, string field) => new(rpc)
    {
        Lie = (_, answer) =>
        {
            if (answer is JsonObject block)
            {
                (block["block"] ?? block)[field] = "0x77";
            }

            return answer;
        },
    };

    private sealed class IndexingRpc : IJsonRpc
    {
        public string Endpoint => "geth";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromException<JsonElement>(new L1Exception(
                new L1Failure.Refused(Endpoint, method, -32000, "transaction indexing is in progress", default)));
    }
}
