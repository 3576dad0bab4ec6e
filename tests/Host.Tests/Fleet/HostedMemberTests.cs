using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Fleet;
using Cloud.Gateway.Http;
using Cloud.Host.Tests.Repair;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Fleet;

/// <summary>A host runs a customer's validator. The committee has two seats, so every quorum needs both.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class HostedMemberTests : IAsyncLifetime
{
    private const string Acme = $"{HostApi.Rollups}/acme";

    private static readonly TestAccount Customer = TestAccount.Of(3);
    private static readonly Address Till = TestAccount.Of(77).Address;
    private static readonly UInt256 Ether = UInt256.Parse("1000000000000000000");

    private readonly string _folder = Directory.CreateTempSubdirectory("hosted-member-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private PreconfCloud _founder = null!;

    private Uri L1 => _founder.L1!.Address;

    private string Rollup => _founder.Deployment.Genesis.Rollup.ToString();

    public async ValueTask InitializeAsync() => _founder = await Realistic.StartAsync(
        new PreconfCloudOptions
        {
            Accounts = 0,
            Plan = Realistic.ShortPlan with
            {
                CommitteeSize = 2,
                ProofWindow = 4,
            },
        },
        _token);

    public async ValueTask DisposeAsync()
    {
        await _founder.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_empty_host_runs_a_validator_from_one_call_to_the_return_of_its_stake_and_no_slot_is_lost()
    {
        ulong nonce = await NonceAsync(LocalL1.Rich.Address);
        await StoppedChain.UntilAsync(() => _founder.Replica.View.Tips.Attested.Number > 0, _founder);
        await JoinAndStopHalfWayAsync(nonce);
        await using RollupFleet fleet = await HostApi.StartAsync(_folder, L1);
        using HostApi api = new(fleet.Address);
        using HostApi chain = new(_founder.Address);
        int first = (await SlotsAsync(chain))[0].GetProperty("slot").GetInt32();
        await RunsAsync(api, "member");
        string validator = Text((await api.GetAsync(Acme)).GetProperty("validators")[0], "address");
        Assert.Equal("Acme Chain", Text(await api.GetAsync("acme/api/v1/network"), "name"));
        Assert.Matches("acme +running +member", await CloudAsync("rollup", "list", "--url", $"{fleet.Address}"));

        await HostApi.UntilAsync(async () => Till == Address.Parse(Text(
            (await chain.CallAsync("rpc", null, "eth_getBlockByNumber", "latest", false)).GetProperty("result"),
            "miner")), Pause);
        Assert.Equal(
            [Address.Parse(validator)], fleet.Find("acme")!.Options.HostValidators!(Address.Parse(Rollup)));

        JsonElement costs =
            Assert.Single((await api.GetAsync("acme/operator/v1/validators/payments")).EnumerateArray());
        UInt256 paid = UInt256.Parse(Text(costs, "paidWei"));
        Assert.True(paid > Ether && paid < Ether * 11UL / 10UL, $"{costs}");
        await RefusedAsync(409, "must still sign", api.SendAsync(HttpMethod.Post, $"{Acme}/stop"));

        object admin = new { id = "customer", role = "admin" };
        string secret = Text((await api.SendAsync(HttpMethod.Post, "acme/operator/v1/keys", admin)).Body, "secret");
        string path = $"acme/operator/v1/validators/{validator}";
        await RefusedAsync(400, "exitCall", api.SendAsync(HttpMethod.Post, $"{path}/exit"));
        Assert.Equal("False", Text(await api.GetAsync(path), "canSend"));
        Assert.Equal("[]", Text(await api.GetAsync(path), "warnings"));
        await SendAsCustomerAsync((await api.GetAsync(path, secret)).GetProperty("exitCall"));
        await ShowsAsync(api, "it must sign until");
        JsonElement left = default;
        await HostApi.UntilAsync(async () => Text(left = await api.GetAsync(path, secret), "withdrawableAt") != "");
        Assert.Equal(("True", "False"), (Text(left, "mustSign"), Text(left, "canSend")));
        Assert.Contains("it must sign until", Text(left, "text"), StringComparison.Ordinal);
        await RefusedAsync(409, "must still sign", api.SendAsync(HttpMethod.Delete, Acme));
        await ShowsAsync(api, "its last seat is over");
        int over = (await SlotsAsync(chain))[0].GetProperty("slot").GetInt32();
        string status =
            await CloudAsync("validator", "status", validator, "--rollup", Rollup, "--l1", $"{L1}", "--json");
        Assert.False(JsonElement.Parse(status)[0].GetProperty("mustSign").GetBoolean());
        JsonElement free = await api.GetAsync(path);
        Assert.Equal(("False", "True"), (Text(free, "mustSign"), Text(free, "canSend")));

        UInt256 before = await BalanceAsync();
        string withdraw = $"{path}/withdraw";
        await RefusedAsync(403, "the scope host", api.SendAsync(HttpMethod.Post, withdraw, null, secret));

        // The customer could send the withdrawal too.
        L1Call own = RequestOf(left.GetProperty("withdrawCall")).ToCall(Customer.Address);
        await HostApi.UntilAsync(
            async () =>
                await _founder.L1Client.CallAsync(own, BlockTag.Latest, _token) is CallOutcome.Returned,
            Pause);
        await HostApi.UntilAsync(
            async () => (await api.SendAsync(HttpMethod.Post, withdraw)).Status == HttpStatusCode.OK, Pause);
        Assert.Equal(before + Ether, await BalanceAsync());
        await RunsAsync(api, "follower");
        object builder = new { url = _founder.Address, secret = new string('a', 64) };
        await RefusedAsync(409, "is a follower", api.SendAsync(HttpMethod.Put, $"{Acme}/builder", builder));
        JsonElement[] slots = [.. (await SlotsAsync(chain))
            .Where(one => one.GetProperty("slot").GetInt32() is var n && n >= first && n <= over)];
        Assert.Equal(Enumerable.Repeat("checkpoint-mined", over - first + 1), slots.Select(one => Text(one, "result")));
        Assert.Contains(slots, slot => Text(slot, "proposer") == validator);

        // A plain backup keeps the peers, and its restore pays nothing. In all: three keys, one stake, one withdrawal.
        byte[] backup = RollupBackup.Read(Path.Combine(_folder, "acme"));
        Assert.IsType<FleetChange.Removed>(await fleet.RemoveAsync("acme", _token));
        Assert.Equal(HttpStatusCode.Created, (await api.SendAsync(HttpMethod.Put, Acme, backup)).Status);
        await RunsAsync(api, "follower");
        Assert.Single(
            (await api.GetAsync("operator/v1/usage")).EnumerateArray(),
            month => UInt256.Parse(Text(month, "validatorsPaidWei")) >= paid);
        Assert.Equal(nonce + 5, await NonceAsync(LocalL1.Rich.Address));
    }

    [Fact]
    public async Task A_rollup_that_cannot_be_joined_is_refused_with_the_cause_and_nothing_is_paid()
    {
        ulong nonce = await NonceAsync(LocalL1.Rich.Address);
        await using (RollupFleet strict = await HostApi.StartAsync(_folder, L1, dialsPrivate: false))
        {
            using HostApi host = new(strict.Address);
            await RefusedAsync(400, "is a private", JoinAsync(host, $"{_founder.Address}"));
            await RefusedAsync(400, "is a private", JoinAsync(host, $"http://localhost:{_founder.Address.Port}"));
            await RefusedAsync(400, "is a private", FollowAsync(host, $"{_founder.Address}"));
            object builder = new { url = _founder.Address, secret = new string('a', 64) };
            await RefusedAsync(400, "is a private", host.SendAsync(HttpMethod.Put, $"{Acme}/builder", builder));
        }

        await AClusterRefusesGuestsAsync();
        IL1Signer stranger = ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(Customer.PrivateKey))).Signer;
        await using (RollupFleet unadmitted = await HostApi.StartAsync(_folder, L1, payer: stranger))
        {
            using HostApi host = new(unadmitted.Address);
            await RefusedAsync(409, "closed to the host's payer", JoinAsync(host, $"{_founder.Address}"));
        }

        // This payer could join, so only each request's own fault keeps it from paying.
        await using RollupFleet fleet = await HostApi.StartAsync(_folder, L1);
        using HostApi api = new(fleet.Address);
        using HostApi chain = new(_founder.Address);
        await using WebApplication liar = await StartLiarAsync(chain);
        (string peer, string lies) = ($"{_founder.Address}", liar.Urls.First());
        await RefusedAsync(400, "The stake is 1 ETH", JoinAsync(api, peer, "budgetEther", "0.5"));
        await RefusedAsync(400, "withdrawer is an address", JoinAsync(api, peer, "withdrawer", null));
        await RefusedAsync(400, "never begin the exit", JoinAsync(api, peer, "withdrawer", Rollup));
        await RefusedAsync(409, $"and not {Till}", JoinAsync(api, peer, "rollup", $"{Till}"));
        await RefusedAsync(400, "from 0 to a day", JoinAsync(api, peer, "longestRest", "2d"));
        await RefusedAsync(400, "http or https", JoinAsync(api, "peer"));
        await RefusedAsync(409, "another contract version", JoinAsync(api, $"{lies}/version"));
        await RefusedAsync(409, "another timing", JoinAsync(api, $"{lies}/proofWindow"));
        await RefusedAsync(409, "cannot be reached", JoinAsync(api, $"{lies}/down"));
        await RefusedAsync(409, "cannot be reached", FollowAsync(api, $"{lies}/down"));
        await RefusedAsync(409, "another genesis file", JoinAsync(api, $"{lies}/longestRest"));

        // A contract that answers 99 to every call, and so to VERSION().
        using HostApi anvil = new(L1);
        await anvil.CallAsync("", null, "anvil_setCode", $"{Till}", "0x60635f5260205ff3");
        await RefusedAsync(409, "has contract version 99", JoinAsync(api, $"{lies}/rollup", "rollup", $"{Till}"));
        Assert.Equal(nonce, await NonceAsync(LocalL1.Rich.Address));
        Assert.Equal(0UL, await NonceAsync(stranger.Address));
        Assert.Empty(Directory.GetDirectories(_folder));
    }

    /// <summary>As with a name that has got a private address since the request.</summary>
    [Fact]
    public async Task The_address_of_a_peer_is_checked_again_at_each_connection()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "acme")).FullName;
        (_founder.Deployment with { IsAdopted = true }).Save(folder);
        new HostedTerms(Peers: [_founder.Address]).Save(folder);
        await using RollupFleet fleet = await HostApi.StartAsync(_folder, L1, dialsPrivate: false);
        using HostApi api = new(fleet.Address);
        await HostApi.UntilAsync(
            async () => Text(await api.GetAsync(Acme), "reason").Contains("has no link", StringComparison.Ordinal),
            Pause);
        Assert.Contains("cannot be reached", $"{await api.GetAsync("acme/api/v1/health")}", StringComparison.Ordinal);
    }

    private static TimeSpan Pause => TimeSpan.FromSeconds(1);

    private static string Text(JsonElement json, string field) => json.GetProperty(field).ToString();

    private static Task<string> CloudAsync(params string[] words) => HostApi.CloudAsync(words, Customer);

    private static async Task<JsonElement[]> SlotsAsync(HostApi chain) =>
        [.. (await chain.GetAsync("api/v1/slots?limit=200", null)).GetProperty("items").EnumerateArray()];

    private static async Task RunsAsync(HostApi api, string role) =>
        await ShowsAsync(api, "\"running\"", $"\"{role}\"");

    private static Task ShowsAsync(HostApi api, params string[] parts) => HostApi.UntilAsync(
        async () =>
        {
            JsonElement node = await api.GetAsync(Acme);
            Assert.Equal("", Text(node, "reason"));
            return parts.All(node.GetRawText().Contains);
        },
        Pause);

    private static async Task RefusedAsync(int status, string cause, Task<(HttpStatusCode, JsonElement)> request)
    {
        (HttpStatusCode got, JsonElement body) = await request;
        Assert.True((int)got == status && Text(body, "detail").Contains(cause, StringComparison.Ordinal), $"{body}");
    }

    private static Task<(HttpStatusCode Status, JsonElement Body)> FollowAsync(HostApi api, string peer) =>
        api.SendAsync(HttpMethod.Post, $"{Acme}/follow?wait=false", new { peers = new[] { peer } });

    private static L1Request RequestOf(JsonElement call) =>
        new(Address.Parse(Text(call, "to")), Bytes.FromHex(Text(call, "data")));

    private async Task SendAsCustomerAsync(JsonElement call)
    {
        IL1Signer key = ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(Customer.PrivateKey))).Signer;
        L1Sender wallet = new(
            _founder.L1Client, key, _founder.Deployment.L1ChainId, TimeSpan.FromMinutes(1), Pause, TimeProvider.System);
        Assert.IsType<SenderOutcome.Mined>(await wallet.SendAsync(RequestOf(call), _token));
    }

    private async Task AClusterRefusesGuestsAsync()
    {
        const string Remedy = "a second host with Silo:GrainStorage Local";
        using FolderDraft guest = new(_folder, validators: 1, password: null);
        (_founder.Deployment with { IsAdopted = true }).Save(guest.Folder);
        new HostedTerms(Peers: [_founder.Address]).Save(guest.Folder);
        await using RollupFleet cluster = await HostApi.StartAsync(_folder, L1, storage: "PostgreSql");
        using HostApi api = new(cluster.Address);
        await RefusedAsync(409, Remedy, JoinAsync(api, $"{_founder.Address}"));
        await RefusedAsync(409, Remedy, FollowAsync(api, $"{_founder.Address}"));
        await RefusedAsync(409, Remedy, api.SendAsync(HttpMethod.Put, Acme, RollupBackup.Read(guest.Folder)));
    }

    private async Task JoinAndStopHalfWayAsync(ulong nonce)
    {
        await using RollupFleet fleet = await HostApi.StartAsync(_folder, L1);
        using HostApi api = new(fleet.Address);
        (HttpStatusCode status, JsonElement body) = await JoinAsync(api, $"{_founder.Address}");
        Assert.True(status == HttpStatusCode.Accepted, $"{body}");
        Assert.Contains("2 of 2 seats", Text(body, "warnings"), StringComparison.Ordinal);
        await HostApi.UntilAsync(async () => await NonceAsync(LocalL1.Rich.Address) > nonce);
        Assert.Equal("False", Text(await api.CallAsync("acme/rpc", null, "eth_syncing"), "result"));
    }

    private Task<(HttpStatusCode Status, JsonElement Body)> JoinAsync(
        HostApi api, string peer, string field = "title", string? value = "Acme Chain") =>
        api.SendAsync(HttpMethod.Post, $"{Acme}/join?wait=false", new Dictionary<string, object?>
        {
            ["peers"] = new[] { peer },
            ["rollup"] = Rollup,
            ["withdrawer"] = $"{Customer.Address}",
            ["feeRecipient"] = $"{Till}",
            [field] = value,
        });

    /// <summary>Passes the rollup's files on, with a false value in the field that the path names.</summary>
    private async Task<WebApplication> StartLiarAsync(HostApi chain)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        WebApplication liar = builder.Build();
        liar.MapGet("/down/peer/{name}", static context => Task.Run(context.Abort));
        liar.MapGet("/{field}/peer/{name}", async (string field, string name) =>
        {
            JsonObject file = JsonObject.Create(await chain.GetAsync($"peer/{name}", null))!;
            if (name == (field is "rollup" or "longestRest" ? "genesis.json" : "rollup.json"))
            {
                file[field] = field == "rollup" ? (JsonNode)$"{Till}" : 99;
            }

            return file.ToJsonString();
        });
        await liar.StartAsync(_token);
        return liar;
    }

    private async Task<ulong> NonceAsync(Address key) =>
        await _founder.L1Client.GetNonceAsync(key, BlockTag.Pending, _token);

    private async Task<UInt256> BalanceAsync() =>
        await _founder.L1Client.GetBalanceAsync(Customer.Address, BlockTag.Latest, _token);
}
