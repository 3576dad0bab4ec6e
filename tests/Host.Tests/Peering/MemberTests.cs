using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Http;
using Cloud.Harness;
using Cloud.Host.Tests.Repair;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Protocol.Time;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Rollups;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Peering;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class MemberTests : IAsyncLifetime
{
    private const string OperatorKey = "the-operator-key-of-the-member-tests";

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(12));
    private readonly string _folder = Directory.CreateTempSubdirectory("member-").FullName;
    private readonly HttpClient _http = new();
    private PreconfCloud _founder = null!;
    private ulong _nonce;

    private CancellationToken Token => _limit.Token;

    private string Data => Path.Combine(_folder, "member");

    public async ValueTask InitializeAsync() => _founder = await Realistic.StartAsync(
        new PreconfCloudOptions
        {
            Plan = Realistic.ShortPlan with
            {
                CommitteeSize = 2,
                Safeguards = new RollupSafeguards { OpenRegistration = true },
            },
            FundThroughInbox = true,
            Settings = new Dictionary<string, string?> { ["Silo:LongestRest"] = "1h" },
            Configure = static builder => builder.Configuration["Gateway:Keys:OperatorKey"] = OperatorKey,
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
    public async Task An_operator_joins_with_the_documented_commands_and_then_attests_proposes_and_is_repaid()
    {
        await FalseFilesAreRefusedAsync();
        await KeysWithLimitsOrOtherScopesAreRefusedAsync();
        await RefusedAsync("has no validator key", "cloud validator register", Options(Participation.Member));
        await CloudAsync("join", $"{_founder.Address}", "--fund", "1");
        await WrongStartsAreRefusedAsync();
        Address validator = Address.Parse(
            (await CloudAsync("validator", "register")).GetProperty("validator").GetString()!);

        // Then the committee is one key of each party, so that every quorum needs both.
        await CloudAsync("validator", "exit", $"{_founder.Deployment.Genesis.Validators[1]}", "--force");
        await Realistic.AdvanceStoppedAsync(_founder, TimeSpan.FromMinutes(1), Token);
        await using RollupHost member = await RollupHost.StartAsync(Options(Participation.Member), Token);
        Assert.Equal([validator], member.Node.Validators.AsEnumerable());

        // Each transaction goes to the member, and the founder shows what became of it.
        RollupL1 l1 = _founder.Services.GetRequiredService<RollupL1>();
        Hash256 proposed = default;
        while (proposed.IsZero)
        {
            Hash256 hash = await SendAsync(member, _nonce++);
            await _founder.WaitForAsync<TransactionStatus.Attested>(hash, Token);
            if (_founder.Replica.FindReport(hash)?.Status is TransactionStatus.Attested { Place.Slot: var slot }
                && l1.View!.State.Committees.GetValueOrDefault(slot / 2)?.ProposerAt(slot) == validator)
            {
                proposed = hash;
            }
        }

        await member.Replica.WaitForAsync<TransactionStatus.Locked>(proposed, Token);
        await _founder.WaitForAsync<TransactionStatus.Checkpointed>(proposed, Token);
        PeerDescription? seen = await _http.GetFromJsonAsync<PeerDescription>($"{_founder.Address}peer/node", Token);
        Assert.Contains(seen!.Peers, link => link.Member == $"{validator}" && !link.IsDialed);
        string health = await _http.GetStringAsync($"{member.Address}api/v1/health", Token);
        Assert.Contains("links to members: 1, to followers: 0", health, StringComparison.Ordinal);
        await TheMemberRestsInItsOwnSlotAsync(validator, l1);
        await TheMemberIsRepaidAndEachHasItsOwnBooksAsync(member);
    }

    private async Task TheMemberRestsInItsOwnSlotAsync(Address validator, RollupL1 l1)
    {
        // Nodes with peers keep building for three minutes after a transaction.
        ConsensusTimetable timetable = _founder.Replica.Timetable.Consensus;
        ulong slot = Building() + (ulong)(TimeSpan.FromMinutes(3) / timetable.Timing.Slot) + 1;
        await StoppedChain.UntilAsync(() => Building() + 1 >= slot);
        while (l1.View!.State.Committees.GetValueOrDefault(slot / 2)?.ProposerAt(slot) != validator)
        {
            await StoppedChain.UntilAsync(() => Building() >= slot);
            slot++;
        }

        await StoppedChain.UntilAsync(() => Building() > slot);
        Assert.False(_founder.Replica.View.HasChunk(slot, 0), "The member has built an empty block.");

        ulong Building() => timetable.BuildingSlotAt(DateTimeOffset.FromUnixTimeSeconds((long)l1.View!.Head.Timestamp))
            ?? 0;
    }

    private async Task TheMemberIsRepaidAndEachHasItsOwnBooksAsync(RollupHost member)
    {
        Address treasury = VaultContract.TreasuryOf(_founder.Deployment.Genesis)!.Value;
        L1Sender fees = new(
            _founder.L1Client, LocalL1.Rich, _founder.Deployment.L1ChainId, TimeSpan.FromMinutes(1),
            TimeSpan.FromSeconds(1), TimeProvider.System);
        Assert.IsType<SenderOutcome.Mined>(
            await fees.SendAsync(new L1Request(treasury, default, 1_000_000_000_000_000_000UL), Token));

        Dictionary<string, decimal> own;
        do
        {
            await _founder.WaitForAsync<TransactionStatus.Checkpointed>(await SendAsync(member, _nonce++), Token);
            own = await TotalAsync(member.Address);
        }
        while (own["repaid"] == 0 || own["tips"] == 0
            || (await TotalAsync(_founder.Address))["others"] != own["repaid"]);
        Assert.Equal(own["tips"] + own["repaid"], own["income"]);
        Assert.Equal(0, own["tips"] % (21_000 * 1_000_000m));
        Assert.InRange(own["repaid"], 1, own["cost"]);

        async Task<Dictionary<string, decimal>> TotalAsync(Uri node) =>
            (await _http.GetFromJsonAsync<JsonElement>($"{node}api/v1/books", Token)).GetProperty("total")
                .EnumerateObject()
                .ToDictionary(sum => sum.Name, sum => decimal.Parse($"{sum.Value}", CultureInfo.InvariantCulture));
    }

    private async Task KeysWithLimitsOrOtherScopesAreRefusedAsync()
    {
        (string Key, HttpStatusCode Status)[] cases =
        [
            ("""{"id":"free","scopes":["rpc"]}""", HttpStatusCode.OK),
            ("""{"id":"hooks","scopes":["webhooks"]}""", HttpStatusCode.Forbidden),
            ("""{"id":"small","scopes":["rpc"],"perDay":1000}""", HttpStatusCode.Forbidden),
        ];
        using HttpClient admin = new() { DefaultRequestHeaders = { { PeerUrl.KeyHeader, OperatorKey } } };
        foreach ((string key, HttpStatusCode status) in cases)
        {
            using HttpResponseMessage made =
                await admin.PostAsJsonAsync($"{_founder.Address}operator/v1/keys", JsonNode.Parse(key), Token);
            JsonNode? created = await made.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(Token);
            string secret = (string)created!["secret"]!;
            using HttpClient peer = new() { DefaultRequestHeaders = { { PeerUrl.KeyHeader, secret } } };
            using HttpResponseMessage answer = await peer.GetAsync($"{_founder.Address}peer/genesis.json", Token);
            Assert.Equal(status, answer.StatusCode);
        }
    }

    private async Task WrongStartsAreRefusedAsync()
    {
        await RefusedAsync("has no validator key", "cloud validator register", Options(Participation.Member));
        await RefusedAsync("another operator", "--join URL", Options(Participation.Founder));

        RollupHostOptions stranger =
            Options(Participation.Member) with { DataFolder = Path.Combine(_folder, "stranger") };
        Directory.CreateDirectory(stranger.DataFolder);
        RollupKeys.LoadOrCreate(Path.Combine(stranger.DataFolder, RollupKeys.FileName), validators: 1);
        await RefusedAsync("is no registered validator", "cloud validator register", stranger);

        _founder.Deployment.Save(stranger.DataFolder);
        await RefusedAsync("must not sign twice", "cloud join", stranger);

        RollupDeployment adopted = _founder.Deployment with { IsAdopted = true };
        (adopted with { Genesis = adopted.Genesis with { Rollup = TestAccount.Of(1).Address } })
            .Save(stranger.DataFolder);
        await RefusedAsync("runs another one", "--data", stranger with { Participation = Participation.Follower });

        (adopted with { Genesis = adopted.Genesis with { MaxTransactionsPerChunk = 7 } }).Save(stranger.DataFolder);
        await RefusedAsync("has on L1", "cloud fetch", stranger with { Participation = Participation.Follower });
    }

    /// <summary>A server between the nodes changes one value in the files that it passes on.</summary>
    private async Task FalseFilesAreRefusedAsync()
    {
        (string File, Action<JsonNode> Change) lie = default;
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using WebApplication liar = builder.Build();
        liar.MapGet("/peer/{name}", async (string name) =>
        {
            JsonNode file = (await _http.GetFromJsonAsync<JsonNode>($"{_founder.Address}peer/{name}", Token))!;
            (name == lie.File ? lie.Change : null)?.Invoke(file);
            return Results.Text(file.ToJsonString());
        });
        await liar.StartAsync(Token);
        Uri url = new(liar.Urls.First());
        RollupHostOptions follower = Options(Participation.Follower) with { Peers = [url] };
        L1Block later = (await _founder.L1Client.GetBlockAsync(BlockTag.Latest, Token))!;
        (string Cause, string File, Action<JsonNode> Change)[] lies =
        [
            ("block 0", "genesis.json", file =>
                file["alloc"]![$"{TestAccount.Of(1).Address}"] = new JsonObject { ["balance"] = "1" }),
            ("L1 does not confirm", "genesis.json", file => file["longestRest"] = 86_400),
            ("no rollup contract", "genesis.json", file => file["rollup"] = $"{TestAccount.Of(1).Address}"),
            ("describe no rollup", "genesis.json", file => file["timing"] = "soon"),
            ("another timing", "rollup.json", file => file["proofWindow"] = 7_000_000),
            ("another genesis file", "genesis.json", file => file["fees"]!["denominator"] = 8),
            ("another portal", "rollup.json", file => file["portal"] = $"{TestAccount.Of(1).Address}"),
            ("another deployment block", "rollup.json", file => file["deploymentBlock"] = 1),
            ("another deployment block", "rollup.json", file =>
                (file["deploymentBlock"], file["deploymentHash"]) = (later.Number, $"{later.Hash}")),
            ("forced inclusion", "genesis.json", file => file["backlog"]!["forcedAfter"] = 99),
            ("it is on chain 1", "rollup.json", file => file["l1ChainId"] = 1),
        ];
        foreach ((string cause, string file, Action<JsonNode> change) in lies)
        {
            lie = (file, change);
            await RefusedAsync(cause, "peer", follower);
        }

        await RefusedAsync("different rollups", "only peers", follower with { Peers = [url, _founder.Address] });
        await RefusedAsync("serves no peers", "running gateway", follower with { Peers = [new Uri(url, "other")] });
        Assert.Null(RollupDeployment.Load(Data));

        string[] hidden = ["keys.json", "blobs/0x00", $"snapshots/{_founder.Deployment.Genesis.Rollup}/index.json"];
        foreach (string path in hidden)
        {
            using HttpResponseMessage answer = await _http.GetAsync($"{_founder.Address}peer/{path}", Token);
            Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        }
    }

    private RollupHostOptions Options(Participation participation) => new()
    {
        DataFolder = Data,
        Plan = new RollupPlan(),
        Payer = LocalL1.Rich,
        L1 = [_founder.L1!.Address],
        Listen = "http://127.0.0.1:0",
        Overrides = Realistic.BatchesOf(Realistic.ShortPlan),
        Participation = participation,
        Peers = [_founder.Address],
    };

    private async Task RefusedAsync(string cause, string remedy, RollupHostOptions options)
    {
        RollupStartException refusal =
            await Assert.ThrowsAsync<RollupStartException>(() => RollupHost.StartAsync(options, Token));
        Assert.Contains(cause, refusal.What, StringComparison.Ordinal);
        Assert.Contains(remedy, refusal.Remedy, StringComparison.Ordinal);
    }

    private async Task<JsonElement> CloudAsync(params string[] words) => JsonElement.Parse(await Command.OutputAsync(
        _folder,
        new Dictionary<string, string?> { ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey },
        "dotnet",
        [
            Path.Combine(AppContext.BaseDirectory, "cloud.dll"), .. words,
            "--data", Data, "--l1", $"{_founder.L1!.Address}", "--json",
        ]));

    private async Task<Hash256> SendAsync(RollupHost node, ulong nonce)
    {
        Transaction transfer = TestAccount.Of(1).Sign(new TransactionFields
        {
            ChainId = node.ChainId,
            Nonce = nonce,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = TestAccount.Of(2).Address,
        });
        using HttpResponseMessage answer = await _http.PostAsJsonAsync(
            node.RpcUrl,
            new { jsonrpc = "2.0", id = 1, method = "eth_sendRawTransaction", @params = new[] { $"{transfer.Raw}" } },
            Token);
        Assert.Contains($"{transfer.Hash}", await answer.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        return transfer.Hash;
    }
}
