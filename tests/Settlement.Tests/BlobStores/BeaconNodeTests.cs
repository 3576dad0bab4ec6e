using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Tests.Support;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.BlobStores;

/// <summary>Blobs through a beacon node that answers by its specification.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BeaconNodeTests : IAsyncLifetime
{
    private const ulong Slot = 12;
    private Anvil _anvil = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static ImmutableArray<Hash256> Hashes => Sidecars.One.VersionedHashes;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "32");
        await _anvil.AskAsync("anvil_setBlockTimestampInterval", Slot);
    }

    public ValueTask DisposeAsync() => _anvil.DisposeAsync();

    [Fact]
    public async Task Blobs_are_found_by_slot_after_missed_slots_and_by_height_where_the_node_is_a_development_node()
    {
        L1Block block = await PostAsync(missed: 5);
        await using BeaconNode node = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address }, Cancel);
        Assert.Equal(Sidecars.One.Blobs, await FoundAsync(node.Address, block));
        Assert.Equal(Sidecars.One.Blobs, await FoundAsync(_anvil.Address, block));
    }

    [Theory]
    [InlineData("operator", "secret", "Basic b3BlcmF0b3I6c2VjcmV0")]
    [InlineData("key", "", "Basic a2V5Og==")]
    public async Task A_node_gets_the_credentials_of_its_URL_and_is_named_without_them(
        string user, string password, string header)
    {
        await using L1Front front = await L1Front.StartAsync(_anvil.Address);
        front.Status = 503;
        Uri address = new UriBuilder(front.Address) { UserName = user, Password = password }.Uri;
        using BeaconEndpoint node = new(new BeaconOptions { Endpoint = address }, TimeProvider.System);

        BeaconFault? fault = await node.FindFaultAsync(Anvil.ChainId, Cancel);

        Assert.StartsWith($"The beacon node {front.Name} ", fault?.Message, StringComparison.Ordinal);
        Assert.Equal(header, front.Authorization);
    }

    [Fact]
    public async Task A_blob_that_a_transaction_names_twice_is_asked_for_once_and_given_twice()
    {
        L1Block block = await PostAsync(missed: 0);
        await using BeaconNode node = await BeaconNode.StartAsync(new() { Execution = _anvil.Address }, Cancel);
        using BeaconBlobSource source = new(new BeaconOptions { Endpoint = node.Address }, TimeProvider.System);

        BlobReading reading =
            await source.ReadAsync(new(block.Number, block.Hash), block.Timestamp, [Hashes[0], Hashes[0]], Cancel);

        Assert.Equal([Sidecars.One.Blobs[0], Sidecars.One.Blobs[0]], Assert.IsType<BlobReading.Found>(reading).Blobs);
    }

    [Theory]
    [InlineData(401)]
    [InlineData(503)]
    public async Task A_node_that_refuses_is_named_at_the_start_and_the_next_one_gives_the_blobs(int status)
    {
        L1Block block = await PostAsync(missed: 2);
        await using L1Front broken = await L1Front.StartAsync(_anvil.Address);
        broken.Status = status;
        await using BeaconNode good = await BeaconNode.StartAsync(new() { Execution = _anvil.Address }, Cancel);
        using BeaconBlobSource source =
            new(new BeaconOptions { Endpoint = broken.Address, Fallbacks = [good.Address] }, TimeProvider.System);

        BeaconFault? fault = await source.FindFaultAsync(Anvil.ChainId, Cancel);
        BlobReading reading = await source.ReadAsync(new(block.Number, block.Hash), block.Timestamp, Hashes, Cancel);

        Assert.Matches($"{broken.Name} .*HTTP status {status}", fault?.Message);
        Assert.Equal(Sidecars.One.Blobs, Assert.IsType<BlobReading.Found>(reading).Blobs);
    }

    [Fact]
    public async Task Why_there_are_no_blobs_is_said_in_the_nodes_words_with_the_option_and_the_remedy()
    {
        L1Block block = await PostAsync(missed: 0);
        await _anvil.AskAsync("anvil_mine", 20);
        await using BeaconNode forgetful = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address, RetentionSlots = 10 }, Cancel);
        await using BeaconNode small = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address, HasFewColumns = true }, Cancel);
        Assert.Contains("outside of the retention window", await MissingAsync(forgetful.Address, block), StringComparison.Ordinal);
        string columns = await MissingAsync(small.Address, block);
        Assert.Contains("--supernode", columns, StringComparison.Ordinal);
        Assert.Contains("--l1-beacon", columns, StringComparison.Ordinal);
        Assert.Contains("another network", await MissingAsync(small.Address, block with { Timestamp = 5 }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_cannot_give_blobs_is_told_before_they_are_needed()
    {
        await using BeaconNode good = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address }, Cancel);
        await using BeaconNode late = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address, SlotsBehind = 500 }, Cancel);
        await using BeaconNode other = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address, ChainId = 11_155_111 }, Cancel);
        await using BeaconNode small =
            await BeaconNode.StartAsync(new() { Execution = _anvil.Address, HasFewColumns = true }, Cancel);
        Assert.Null(await FaultAsync(good.Address));
        Assert.Null(await FaultAsync(_anvil.Address));
        (Uri Node, string Sentence, bool IsLasting)[] cases =
        [
            (other.Address, "is of the network with chain id 11155111, and L1 is chain 31337", true),
            (small.Address, "--supernode", false),
            (late.Address, "is 500 slots behind", false),
            (new Uri(good.Address, "elsewhere"), "answers no Beacon API (HTTP status 404, NOT_FOUND)", false),
            (new Uri("http://127.0.0.1:1"), "does not answer", false),
        ];
        foreach ((Uri node, string sentence, bool isLasting) in cases)
        {
            BeaconFault fault = (await FaultAsync(node))!;
            Assert.Contains(sentence, fault.Message, StringComparison.Ordinal);
            Assert.Contains("--l1-beacon", fault.Message, StringComparison.Ordinal);
            Assert.Equal(isLasting, fault.IsLasting);
        }

        static async Task<BeaconFault?> FaultAsync(Uri node)
        {
            using BeaconBlobSource source = new(new BeaconOptions { Endpoint = node }, TimeProvider.System);
            return await source.FindFaultAsync(Anvil.ChainId, Cancel);
        }
    }

    [Fact]
    public async Task The_node_of_the_tests_names_blocks_by_slot_and_root_and_refuses_what_the_specification_refuses()
    {
        L1Block block = await PostAsync(missed: 3);
        await using BeaconNode node = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address }, Cancel);
        using HttpClient http = new() { BaseAddress = node.Address };
        async Task<(HttpStatusCode Status, JsonElement Body)> GetAsync(string path)
        {
            using HttpResponseMessage reply = await http.GetAsync(new Uri(path, UriKind.Relative), Cancel);
            using JsonDocument body = JsonDocument.Parse(await reply.Content.ReadAsStringAsync(Cancel));
            return (reply.StatusCode, body.RootElement.Clone());
        }

        ulong genesis = (await _anvil.Client.GetBlockAsync(BlockTag.Of(0), Cancel))!.Timestamp;
        ulong slot = (block.Timestamp - genesis) / Slot;
        JsonElement header = (await GetAsync($"/eth/v1/beacon/headers/{slot}")).Body.GetProperty("data");
        Assert.Equal($"{slot}", header.GetProperty("header").GetProperty("message").GetProperty("slot").GetString());
        string root = header.GetProperty("root").GetString()!;
        Assert.Equal(1, (await GetAsync($"/eth/v1/beacon/blobs/{root}")).Body.GetProperty("data").GetArrayLength());
        Assert.Equal(0, (await GetAsync($"/eth/v1/beacon/blobs/genesis")).Body.GetProperty("data").GetArrayLength());
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/eth/v1/beacon/headers/head")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync($"/eth/v1/beacon/headers/{slot - 1}")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync($"/eth/v1/beacon/blobs/{slot + 100}")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await GetAsync("/eth/v1/beacon/blobs/newest")).Status);
    }

    [Fact]
    public async Task The_node_of_the_tests_is_understood_by_a_consensus_nodes_own_client()
    {
        string clients = Path.Combine(Checkout.Root, "tests", "clients");
        Assert.SkipUnless(Directory.Exists(Path.Combine(clients, "node_modules", "@lodestar", "api")), "tests/clients is not installed: run npm ci there, or ./test.sh");
        L1Block block = await PostAsync(missed: 3);
        await using BeaconNode node = await BeaconNode.StartAsync(new BeaconNodeOptions { Execution = _anvil.Address }, Cancel);
        ulong genesis = (await _anvil.Client.GetBlockAsync(BlockTag.Of(0), Cancel))!.Timestamp;
        Dictionary<string, string?> variables = new()
        {
            ["BEACON"] = node.Address.ToString().TrimEnd('/'),
            ["SLOT"] = $"{(block.Timestamp - genesis) / Slot}",
            ["HASHES"] = Hashes[0].ToString(),
        };
        string output = await Command.OutputAsync(clients, variables, "node", "lodestar.mjs");
        Assert.Equal($$"""{"genesisTime":{{genesis}},"secondsPerSlot":12,"slot":{{(block.Timestamp - genesis) / Slot}},"isSyncing":false,"blobs":[131072],"missed":404}""", output.Trim());
    }

    /// <summary>Posts a blob in the block after some missed slots.</summary>
    private async Task<L1Block> PostAsync(ulong missed)
    {
        await _anvil.AskAsync("anvil_mine", 3);
        await _anvil.AskAsync("evm_setNextBlockTimestamp", (await _anvil.HeadAsync()).Timestamp + ((missed + 1) * Slot));
        L1Receipt receipt = await _anvil.SendAsync(Anvil.Rich, Bytes.Empty, sidecar: Sidecars.One);
        return (await _anvil.Client.GetBlockAsync(receipt.BlockHash, Cancel))!;
    }

    private static async Task<BlobReading> ReadAsync(Uri node, L1Block block)
    {
        using BeaconBlobSource source = new(new BeaconOptions { Endpoint = node, BlockId = BeaconBlockId.Detected }, TimeProvider.System);
        return await source.ReadAsync(new L1BlockRef(block.Number, block.Hash), block.Timestamp, Hashes, Cancel);
    }

    private static async Task<ImmutableArray<Bytes>> FoundAsync(Uri node, L1Block block) => await ReadAsync(node, block) switch
    {
        BlobReading.Found found => found.Blobs,
        var other => throw new InvalidOperationException(other.ToString()),
    };

    private static async Task<string> MissingAsync(Uri node, L1Block block) => Assert.IsType<BlobReading.Unavailable>(await ReadAsync(node, block)).Message;
}
