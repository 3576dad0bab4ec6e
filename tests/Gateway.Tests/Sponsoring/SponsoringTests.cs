using System.Net;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Explorer;
using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Sponsoring;
using Cloud.Gateway.Tests.Support;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Sponsoring;

/// <summary>Budgets, at gateways that share a store. The account of the operations takes any signature.</summary>
public sealed class SponsoringTests : IAsyncLifetime
{
    private const string Send = "eth_sendUserOperation";
    private const string Receipt = "eth_getUserOperationReceipt";
    private const string EntryPoint = "0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108";
    private const string Account = "0x00000000000000000000000000000000000acc00";
    private const string Shop = "0x00000000000000000000000000000000000acc01";
    private const string OnlyOnce = "0x00000000000000000000000000000000000acc02";
    private const string Operator = "the-operator-key-of-the-tests-of-sponsored-gas";
    private const ulong Funds = 1_000_000_000_000_000_000;

    private readonly List<WebApplication> _gateways = [];
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", Operator) } };
    private readonly string _key = KeyCache.NewSecret();
    private MemoryTenantStore _store = new(TimeProvider.System) { IsShared = true };
    private Chain _chain = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _chain = await Chain.OpenAsync();
        ApiKey key = new("shop", KeyCache.HashOf(_key), ApiScope.Rpc, new RateLimit(0, 100), null);
        await TenantArchive.Of(TenantConfig.Empty with { Keys = [key] }).RestoreAsync(_store, Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopGatewaysAsync();
        await _chain.DisposeAsync();
        _http.Dispose();
    }

    [Fact]
    public async Task A_budget_holds_against_concurrent_requests_at_two_gateways_and_across_a_restart()
    {
        const string Password = "a long sentence that nobody guesses";
        const ulong Budget = 3_000_000_000_000_000;
        string[] urls = [await StartAsync(Password), await StartAsync(Password)];
        Address sponsor = await FundAsync(urls[0], 0.003m);

        JsonElement[] answers = await Task.WhenAll(
            Enumerable.Range(0, 24).Select(i => AskAsync(urls[i % 2], Send, Operation(Shop, i), EntryPoint)));
        await _chain.SealAsync();

        int accepted = answers.Count(static answer => answer.TryGetProperty("result", out _));
        Assert.InRange(accepted, 2, 22);
        Assert.All(
            answers.Where(static answer => !answer.TryGetProperty("result", out _)),
            static answer => AssertError(-32501, "is used up", answer));
        JsonElement mined = await _chain.ResultAsync("eth_getTransactionCount", $"{sponsor}", "latest");
        Assert.Equal($"0x{accepted:x}", $"{mined}");
        JsonElement before = await ReadAsync(urls[1]);
        ulong paid = Funds - Wei(before, "balanceWei");
        Assert.InRange(paid, 1UL, Budget);
        Assert.Equal(paid, Wei(before.GetProperty("keys")[0], "spentWei"));

        // The new store has only what a backup's file has.
        string file = JsonSerializer.Serialize(await TenantArchive.ReadAsync(_store, false, Token), TenantArchive.Json);
        Assert.Contains("scrypt", file, StringComparison.Ordinal);
        await StopGatewaysAsync();
        await TenantArchive.Parse(file).RestoreAsync(_store = new(TimeProvider.System), Token);
        string restarted = await StartAsync(Password);
        Assert.Equal($"{before}", $"{await ReadAsync(restarted)}");
        AssertError(-32501, "is used up", await AskAsync(restarted, Send, Operation(Shop, 99), EntryPoint));
        await SetAsync(restarted, "shop", new { budgetEther = 1, contracts = (string[])[Shop] });
        Assert.True((await AskAsync(restarted, Send, Operation(Shop, 99), EntryPoint)).TryGetProperty("result", out _));
    }

    [Fact]
    public async Task A_repeated_operation_is_paid_once_and_one_that_fails_after_its_simulation_says_so()
    {
        string[] urls = [await StartAsync(), await StartAsync()];
        Address sponsor = await FundAsync(urls[0], 1);
        string[] copies = await Task.WhenAll(urls.Select(url => SendAsync(url, Operation(OnlyOnce, 1))));
        string reverts = await SendAsync(urls[0], Operation(OnlyOnce, 2));
        string hasUsedNonce = await SendAsync(urls[0], Operation(Shop, 1));
        Assert.Equal(JsonValueKind.Null, (await AskAsync(urls[0], Receipt, reverts)).GetProperty("result").ValueKind);
        await _chain.SealAsync();

        Assert.Equal((copies[0], copies[0]), (copies[1], await SendAsync(urls[1], Operation(OnlyOnce, 1))));
        Assert.Equal(hasUsedNonce, await SendAsync(urls[1], Operation(Shop, 1)));
        Assert.Equal("0x3", $"{await _chain.ResultAsync("eth_getTransactionCount", $"{sponsor}", "pending")}");
        Assert.Equal((true, false), (await SucceededAsync(copies[0]), await SucceededAsync(reverts)));
        Assert.Equal(("success", "reverted"), (await StatusOfAsync(copies[0]), await StatusOfAsync(reverts)));
        AssertError(-32500, "failed after its simulation", await AskAsync(urls[1], Receipt, hasUsedNonce));
        JsonElement book = await ReadAsync(urls[0]);
        Assert.Equal(Funds - Wei(book, "balanceWei"), Wei(book.GetProperty("keys")[0], "spentWei"));

        AssertError(-32521, "reverted", await AskAsync(urls[0], Send, Operation(OnlyOnce, 3), EntryPoint));
        AssertError(-32500, "AA25", await AskAsync(urls[0], Send, Operation(Shop, 2), EntryPoint));

        async Task<bool> SucceededAsync(string hash) =>
            (await AskAsync(urls[1], Receipt, hash)).GetProperty("result").GetProperty("success").GetBoolean();

        async Task<string?> StatusOfAsync(string hash)
        {
            JsonElement receipt = (await AskAsync(urls[1], Receipt, hash)).GetProperty("result").GetProperty("receipt");
            JsonElement status = await _http.GetFromJsonAsync<JsonElement>(
                $"{urls[1]}/api/v1/transactions/{receipt.GetProperty("transactionHash")}", Token);
            return status.GetProperty("receipt").GetProperty("status").GetString();
        }
    }

    [Fact]
    public async Task Nothing_is_paid_without_a_budget_without_funds_or_for_another_contract()
    {
        string url = await StartAsync();
        AssertError(-32501, "no API key with a budget", await AskAsync(url, Send, Operation(Shop, 0), EntryPoint));
        object terms = new { budgetEther = 1, contracts = (string[])[Shop] };
        Assert.Equal(HttpStatusCode.NotFound, await SetAsync(url, ApiKey.ConfiguredId, terms));
        object[] faulty = [new { budgetEther = -1 }, new { budgetEther = 1, contracts = (string?[])[null] }];
        foreach (object bad in faulty)
        {
            Assert.Equal(HttpStatusCode.BadRequest, await SetAsync(url, "shop", bad));
        }

        Assert.Equal(HttpStatusCode.OK, await SetAsync(url, "shop", terms));
        AssertError(-32501, "too little ETH", await AskAsync(url, Send, Operation(Shop, 0), EntryPoint));
        AssertError(-32501, $"calls {OnlyOnce}", await AskAsync(url, Send, Operation(OnlyOnce, 0), EntryPoint));
        AssertError(-32501, "calls no contract", await AskAsync(url, Send, Operation("0x", 0), EntryPoint));
        AssertError(-32602, "EntryPoint", await AskAsync(url, Send, Operation(Shop, 0), Shop));
        AssertError(-32602, "gas", await AskAsync(url, Send, Operation(Shop, 0, ulong.MaxValue), EntryPoint));
    }

    [Fact]
    public void A_nonce_costs_its_mined_transaction_or_else_its_dearest_claim()
    {
        DateTimeOffset now = DateTimeOffset.UnixEpoch;
        SponsorBook book = SponsorBook.Empty with { Keys = [new("shop", 100, [], 0)] };
        Assert.Null(Claim(0, "a", 30));
        Assert.Equal(TenantRefusal.Outdated, Claim(0, "b", 40));

        // The gateway of a claim has died, so another one takes the nonce.
        now += TimeSpan.FromMinutes(1);
        Assert.Null(Claim(0, "b", 40) ?? Claim(1, "c", 50) ?? Claim(2, "d", 10));
        Assert.Equal(TenantRefusal.OverBudget, Claim(3, "e", 1));

        SettleSponsorClaims settle = new(2, [KeyValuePair.Create("a", 7m)]);
        book = settle.Apply(settle.Apply(book, now).State, now).State;
        Assert.Equal((57m, "d"), (book.Keys[0].SpentWei, Assert.Single(book.Claims).Transaction));

        TenantRefusal? Claim(ulong nonce, string name, decimal most)
        {
            (book, TenantRefusal? refusal, _, _) =
                new AddSponsorClaim(new("shop", nonce, name, name, most), 0).Apply(book, now);
            return refusal;
        }
    }

    private static object Operation(string target, int nonceKey, ulong gas = 60_000) => new
    {
        sender = Account,
        nonce = new UInt256(0, (ulong)nonceKey).ToQuantity(),
        callData = target,
        callGasLimit = $"0x{gas:x}",
        verificationGasLimit = "0x10000",
    };

    private static ulong Wei(JsonElement document, string name) => UInt256.Parse($"{document.GetProperty(name)}").U0;

    private static void AssertError(int code, string cause, JsonElement answer)
    {
        Assert.Contains(cause, $"{answer}", StringComparison.OrdinalIgnoreCase);
        Assert.Equal(code, answer.GetProperty("error").GetProperty("code").GetInt32());
    }

    private async Task<string> StartAsync(string? password = null)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Configuration["Gateway:Keys:OperatorKey"] = Operator;
        builder.Configuration["Gateway:Rpc:MethodTimeout"] = "00:01:00";
        builder.Services.AddSingleton(_chain.Node).AddSingleton<ITenantStore>(_store)
            .AddGateway(builder.Configuration).AddSingleton<IGatewayModule, ExplorerModule>().AddSponsoring(password);
        _gateways.Add(builder.Build().MapGateway());
        await _gateways[^1].StartAsync(Token);
        return _gateways[^1].Urls.First();
    }

    private async Task StopGatewaysAsync()
    {
        foreach (WebApplication gateway in _gateways)
        {
            await gateway.StopAsync(CancellationToken.None);
            await gateway.DisposeAsync();
        }

        _gateways.Clear();
    }

    private async Task<Address> FundAsync(string url, decimal budgetEther)
    {
        object terms = new { budgetEther, contracts = (string[])[Shop, OnlyOnce] };
        Assert.Equal(HttpStatusCode.OK, await SetAsync(url, "shop", terms));
        Address sponsor = Address.Parse($"{(await ReadAsync(url)).GetProperty("account")}");
        await _chain.SendAsync(_chain.Transfer(0, 0, sponsor, Funds));
        await _chain.SealAsync();
        return sponsor;
    }

    private async Task<HttpStatusCode> SetAsync(string url, string key, object terms)
    {
        using HttpResponseMessage answer = await _http.PutAsJsonAsync($"{url}/operator/v1/sponsor/{key}", terms, Token);
        return answer.StatusCode;
    }

    private Task<JsonElement> ReadAsync(string url) =>
        _http.GetFromJsonAsync<JsonElement>($"{url}/operator/v1/sponsor", Token);

    private async Task<string> SendAsync(string url, object operation)
    {
        JsonElement answer = await AskAsync(url, Send, operation, EntryPoint);
        Assert.True(answer.TryGetProperty("result", out JsonElement hash), $"{answer}");
        return $"{hash}";
    }

    private async Task<JsonElement> AskAsync(string url, string method, params object[] values)
    {
        using HttpResponseMessage answer = await _chain.Http.PostAsJsonAsync(
            $"{url}/rpc/{_key}", new { jsonrpc = "2.0", id = 1, method, @params = values }, Token);
        return await answer.Content.ReadFromJsonAsync<JsonElement>(Token);
    }

    internal sealed class Chain(TimeProvider? time) : TestChain(time, static genesis => genesis with
    {
        Accounts =
        [
            .. genesis.Accounts,
            .. Predeploys.Create(ChainId),

            // Calls the address that is its whole calldata, and reverts with it. Answers zero to any other call.
            Code(Account, "0x36601414600b5760205ff35b5f5f5f5f5f5f3560601c5af1601e575f5ffd5b00"),
            Code(Shop, "0x00"),
            Code(OnlyOnce, "0x5f54600a5760015f55005b5f5ffd"),
        ],
    })
    {
        internal static Task<Chain> OpenAsync(TimeProvider? time = null) => OpenAsync(
            new Chain(time),
            static builder => builder.Configuration["Gateway:Keys:OperatorKey"] = Operator);

        private static GenesisAccount Code(string address, string code) =>
            new(Protocol.Primitives.Address.Parse(address), UInt256.Zero, 1, Bytes.FromHex(code));
    }
}
