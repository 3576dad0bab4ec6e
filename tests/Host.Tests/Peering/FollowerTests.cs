using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Host.Tests.Repair;
using Cloud.L1.Keys;
using Cloud.Network.Links;
using Cloud.Protocol.Messages;
using Cloud.Replica.Statuses;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Peering;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class FollowerTests : IAsyncLifetime
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(4));
    private readonly string _folder = Directory.CreateTempSubdirectory("follower-").FullName;
    private readonly HttpClient _http = new();
    private PreconfCloud _founder = null!;

    private CancellationToken Token => _limit.Token;

    public async ValueTask InitializeAsync() => _founder = await Realistic.StartAsync(
        new PreconfCloudOptions
        {
            Plan = Realistic.ShortPlan with
            {
                MaxBacklog = TimeSpan.FromSeconds(72),
            },
            WithL1Faults = true,
        },
        Token);

    public async ValueTask DisposeAsync()
    {
        await _founder.DisposeAsync();
        _http.Dispose();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_follower_of_a_follower_forwards_transactions_rejects_a_changed_chunk_and_answers_alike()
    {
        await using RollupHost first = await RollupHost.StartAsync(Following(_founder.Address, "first"), Token);
        await using RollupHost second = await RollupHost.StartAsync(Following(first.Address, "second"), Token);
        using StrangerLink stranger = new(Token);
        await stranger.OpenAsync(second.Address);
        Hash256 hash = await SendAsync(second);

        ChunkProposal genuine = await stranger.ReceiveChunkAsync();
        ChunkHeader it = genuine.Header;
        ChunkHeader changed = new(
            it.Slot, it.Producer, it.Index, it.IsLast, it.InHash, it.Block with { StateRoot = hash }, it.Transactions);
        await stranger.GossipAsync(new ChunkProposal(genuine.Context, changed, genuine.Signature), times: 100);
        Assert.Equal(PeerFault.InvalidMessages, await stranger.ReceiveGoodbyeAsync());

        await _founder.WaitForAsync<TransactionStatus.Checkpointed>(hash, Token);
        await second.Replica.WaitForAsync<TransactionStatus.Checkpointed>(hash, Token);
        string block = (string)(await CallAsync(_founder, "eth_getTransactionReceipt", $"{hash}"))["blockNumber"]!;
        string receiver = $"{TestAccount.Of(2).Address}";
        (string Method, object[] Parameters)[] calls =
        [
            ("eth_chainId", []),
            ("eth_getTransactionByHash", [$"{hash}"]),
            ("eth_getBlockReceipts", [block]),
            ("eth_getBlockByNumber", [block, true]),
            ("eth_getBalance", [receiver, block]),
            ("eth_getProof", [receiver, Array.Empty<string>(), block]),
        ];
        foreach ((string method, object[] parameters) in calls)
        {
            Assert.Equal(
                $"{await CallAsync(_founder, method, parameters)}", $"{await CallAsync(second, method, parameters)}");
        }

        Assert.Equal(await StatusAsync(_founder, hash), await StatusAsync(second, hash));
        Assert.Empty((await GetAsync(second.Address, "evidence"))["items"]!.AsArray());
        Assert.False(File.Exists(Path.Combine(_folder, "second", RollupKeys.FileName)));
    }

    [Fact]
    public async Task A_follower_that_has_lost_its_last_link_is_not_ready_is_syncing_and_rejects_transactions()
    {
        await using RollupHost first = await RollupHost.StartAsync(Following(_founder.Address, "first"), Token);
        await using RollupHost second = await RollupHost.StartAsync(Following(first.Address, "second"), Token);
        await UntilReadinessAsync(second, isReady: true);
        Assert.Equal("0x1", $"{await CallAsync(second, "net_peerCount")}");
        while (await CallAsync(second, "eth_syncing") is JsonObject)
        {
            await Task.Delay(Poll, Token);
        }

        await first.DisposeAsync();
        while (!second.Alarms.Active.Any(static alarm => alarm.Kind.Name == "no-peers"))
        {
            await Task.Delay(Poll, Token);
        }

        await UntilReadinessAsync(second, isReady: false);
        Assert.NotNull((await CallAsync(second, "eth_syncing"))["highestBlock"]);
        Assert.Equal("0x0", $"{await CallAsync(second, "net_peerCount")}");
        JsonNode refused = await RandomQuestions.AskAsync(second, "eth_sendRawTransaction", "0x00");
        Assert.Contains("no link to a peer", $"{refused["error"]}", StringComparison.Ordinal);

        async Task UntilReadinessAsync(RollupHost node, bool isReady)
        {
            while ((await _http.GetAsync($"{node.Address}health/ready", Token)).IsSuccessStatusCode != isReady)
            {
                await Task.Delay(Poll, Token);
            }
        }
    }

    [Fact]
    public async Task A_watchtower_posts_what_is_locked_and_has_a_proposer_slashed_that_signs_twice()
    {
        byte[] secret = RollupKeys.CreateKey();
        Assert.True(Secp256k1.TryGetAddress(secret, out Address key));
        string keystore = Path.Combine(_folder, "key.json");
        await File.WriteAllTextAsync(keystore, KeystoreFile.Encrypt(secret, "tower"), Token);
        await _founder.L1!.GiveAsync(key, 10_000_000_000_000_000_000UL, Token);
        RollupHostOptions options = Following(_founder.Address, "tower") with
        {
            Overrides = new Dictionary<string, string?> { ["Silo:Keys:Watchtower"] = keystore },
            KeyPassword = "tower",
        };
        RollupStartException refusal = await Assert.ThrowsAsync<RollupStartException>(
            () => RollupHost.StartAsync(options with { Participation = Participation.Member }, Token));
        Assert.StartsWith("Silo:Keys:Watchtower is for a follower", refusal.What, StringComparison.Ordinal);

        // Once the committee's draw is settled, the operator sends nothing to L1.
        await using RollupHost tower = await RollupHost.StartAsync(options, Token);
        await StoppedChain.UntilAsync(() => _founder.Replica.View.Tips.Attested.Number > 0, _founder);
        _founder.L1Faults!.IsUnavailable = true;
        Hash256 hash = await SendAsync(tower);
        await tower.Replica.WaitForAsync<TransactionStatus.Attested>(hash, Token);

        // Not from a link: a tower that has just started may fetch the chunk, and then only announces it.
        ChunkProposal? chunk;
        while ((chunk = tower.Replica.View.Recent.Select(static block => block.Proposal)
            .FirstOrDefault(one => one?.Header.Transactions.Contains(hash) == true)) is null)
        {
            await Task.Delay(Poll, Token);
        }

        using StrangerLink stranger = new(Token);
        await stranger.OpenAsync(tower.Address);
        await stranger.GossipAsync(TwinOf(chunk));

        await tower.Replica.WaitForAsync<TransactionStatus.Checkpointed>(hash, Token);
        JsonNode slashed = await WaitForPunishedAsync(tower.Address);
        Assert.Equal($"{chunk.Header.Producer}", (string?)slashed["offender"]);
        Assert.Equal($"{key}", (string?)slashed["punishment"]!["reporter"]);
    }

    [Fact]
    public async Task A_node_lists_a_fault_that_a_peer_has_found()
    {
        using StrangerLink stranger = new(Token);
        await stranger.OpenAsync(_founder.Address);
        ChunkProposal chunk = await stranger.ReceiveChunkAsync();

        await stranger.GossipAsync(Evidence.Equivocation.Of(chunk.Context, chunk, TwinOf(chunk)));

        Assert.Equal($"{chunk.Header.Producer}", (string?)(await WaitForPunishedAsync(_founder.Address))["offender"]);
    }

    /// <summary>Another chunk for the same position, signed by the same proposer.</summary>
    private ChunkProposal TwinOf(ChunkProposal chunk)
    {
        ChunkHeader twin = chunk.Header.WithLast(!chunk.Header.IsLast);
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(_founder.DataFolder, RollupKeys.FileName), 0);
        byte[] proposer =
            keys.Validators[keys.Signers.Select(static one => one.Address).ToList().IndexOf(twin.Producer)];
        Signature signature = Secp256k1.Sign(proposer, new SigningDomains(chunk.Context).Digest(twin.Statement));
        return new ChunkProposal(chunk.Context, twin, signature, chunk.Bodies);
    }

    private async Task<JsonNode> WaitForPunishedAsync(Uri node)
    {
        JsonNode? punished;
        while ((punished = (await GetAsync(node, "evidence"))["items"]!.AsArray()
            .FirstOrDefault(static evidence => evidence!["punishment"] is not null)) is null)
        {
            await Task.Delay(Poll, Token);
        }

        return punished;
    }

    private RollupHostOptions Following(Uri peer, string name) => new()
    {
        DataFolder = Path.Combine(_folder, name),
        Plan = new RollupPlan(),
        Payer = LocalL1.Rich,
        L1 = [_founder.L1!.Address],
        Listen = "http://127.0.0.1:0",
        Participation = Participation.Follower,
        Peers = [peer],
    };

    /// <summary>What a status says of the chain. Times and the number of votes that a node has seen differ.</summary>
    private async Task<string> StatusAsync(RollupHost node, Hash256 hash)
    {
        while (true)
        {
            JsonNode status = await GetAsync(node.Address, $"transactions/{hash}");
            if (status["rungs"]!.AsArray().FirstOrDefault(static one => (string?)one!["rung"] == "checkpointed")
                ?["detail"] is { } posted && posted["l1Transaction"] is not null && posted["blobs"] is not null)
            {
                return $"{status["receipt"]} {status["position"]!["block"]} {status["position"]!["index"]} "
                    + $"{posted["slot"]} {posted["payloadHash"]} {posted["l1Transaction"]} {posted["blobs"]}";
            }

            await Task.Delay(Poll, Token);
        }
    }

    private async Task<JsonNode> GetAsync(Uri node, string resource) =>
        (await _http.GetFromJsonAsync<JsonNode>($"{node}api/v1/{resource}", Token))!;

    private async Task<JsonNode> CallAsync(RollupHost node, string method, params object[] parameters)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(
            node.RpcUrl, new { jsonrpc = "2.0", id = 1, method, @params = parameters }, Token);
        JsonNode answer = (await response.Content.ReadFromJsonAsync<JsonNode>(Token))!;
        Assert.True(answer["result"] is not null, $"{method}: {answer}");
        return answer["result"]!;
    }

    private async Task<Hash256> SendAsync(RollupHost node)
    {
        Transaction transfer = TestAccount.Of(1).Sign(new TransactionFields
        {
            ChainId = node.ChainId,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = TestAccount.Of(2).Address,
            Value = 7,
        });
        await CallAsync(node, "eth_sendRawTransaction", $"{transfer.Raw}");
        return transfer.Hash;
    }
}
