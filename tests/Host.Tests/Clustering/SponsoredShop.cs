using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo.Hosting;
using Cloud.Testing;

namespace Cloud.Host.Tests.Clustering;

/// <summary>An API key that pays its users' gas at the gateways of a cluster.</summary>
internal sealed class SponsoredShop(string key)
{
    private const string Book = "operator/v1/sponsor";
    private const string EntryPoint = "0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108";
    private const string Account = "0x00000000000000000000000000000000000acc00";
    private const string Shop = "0x00000000000000000000000000000000000acc01";
    private const ulong Funds = 1_000_000_000_000_000_000;

    /// <summary>The budget covers half as many. Until it is locked, each reserves up to six times its price.</summary>
    private const int Requests = 48;

    private static readonly TestAccount Funder = TestAccount.Of(0);

    private ulong _budget;
    private int _operations;
    private int _accepted;

    /// <summary>What block 0 needs. The account takes any signature, and calls the address in its calldata.</summary>
    public static ImmutableArray<GenesisAccount> Accounts { get; } =
    [
        new(Funder.Address, 2 * Funds),
        new(Address.Parse(Account), 0, 1,
            Bytes.FromHex("0x36601414600b5760205ff35b5f5f5f5f5f5f3560601c5af1601e575f5ffd5b00")),
        new(Address.Parse(Shop), 0, 1, new byte[] { 0 }),
    ];

    /// <summary>Funds the sponsor, and has it pay for an operation at each gateway. That shows their price.</summary>
    public static async Task<SponsoredShop> OpenAsync(params RollupHost[] gateways)
    {
        using HostApi api = new(gateways[0].Address);
        object terms = new { id = "shop", scopes = (string[])["rpc"] };
        JsonElement made = (await api.SendAsync(HttpMethod.Post, "operator/v1/keys", terms)).Body;
        SponsoredShop shop = new($"{made.GetProperty("secret")}");
        await shop.SetBudgetAsync(api, Funds);
        Transaction funding = Funder.Sign(new TransactionFields
        {
            ChainId = gateways[0].ChainId,
            To = Address.Parse($"{(await api.GetAsync(Book)).GetProperty("account")}"),
            Value = Funds,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000_000,
        });
        JsonElement sent = await api.CallAsync("rpc", null, "eth_sendRawTransaction", $"{funding.Raw}");
        Assert.True(sent.TryGetProperty("result", out _), $"{sent}");
        foreach (RollupHost gateway in gateways)
        {
            Assert.True(await shop.SendAsync(gateway));
        }

        await shop.SetBudgetAsync(api, await shop.ReadPaidAsync(api) / (ulong)gateways.Length * Requests / 2);
        return shop;
    }

    /// <summary>Sends more than the budget covers, all at once, and compares the sponsor's balance with it.</summary>
    public async Task UseUpBudgetAsync(params RollupHost[] gateways)
    {
        bool[] isAccepted =
            await Task.WhenAll(Enumerable.Range(0, Requests).Select(i => SendAsync(gateways[i % gateways.Length])));

        Assert.Contains(false, isAccepted);
        Assert.True(_accepted > 2, "The budget has covered none of the concurrent requests.");
        foreach (RollupHost gateway in gateways)
        {
            using HostApi api = new(gateway.Address);
            Assert.InRange(await ReadPaidAsync(api), 1UL, _budget);
        }
    }

    private static ulong Wei(JsonElement document, string name) => UInt256.Parse($"{document.GetProperty(name)}").U0;

    private async Task SetBudgetAsync(HostApi api, ulong wei)
    {
        _budget = wei;
        object terms = new { budgetEther = wei / 1e18m, contracts = (string[])[Shop] };
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync(HttpMethod.Put, $"{Book}/shop", terms)).Status);
    }

    /// <summary>What the account has paid, when each accepted operation has run once and the book agrees.</summary>
    private async Task<ulong> ReadPaidAsync(HostApi api)
    {
        ulong paid = 0;
        await HostApi.UntilAsync(async () =>
        {
            string account = $"{(await api.GetAsync(Book)).GetProperty("account")}";
            JsonElement nonce = await api.CallAsync("rpc", null, "eth_getTransactionCount", account, "latest");
            JsonElement book = await api.GetAsync(Book);
            paid = Funds - Wei(book, "balanceWei");
            return nonce.TryGetProperty("result", out JsonElement count) && count.ValueEquals($"0x{_accepted:x}")
                && paid == Wei(book.GetProperty("keys")[0], "spentWei");
        });
        return paid;
    }

    /// <summary>False if the budget is used up. A gateway that still lacks key or funds is asked again.</summary>
    private async Task<bool> SendAsync(RollupHost gateway)
    {
        object operation = new
        {
            sender = Account,
            nonce = new UInt256(0, (ulong)Interlocked.Increment(ref _operations)).ToQuantity(),
            callData = Shop,
            callGasLimit = "0x4000",
            verificationGasLimit = "0x10000",
        };
        using HostApi api = new(gateway.Address);
        bool isAccepted = false;
        await HostApi.UntilAsync(
            async () =>
            {
                JsonElement answer = await api.CallAsync("rpc", key, "eth_sendUserOperation", operation, EntryPoint);
                isAccepted = answer.TryGetProperty("result", out _);
                return isAccepted || $"{answer}".Contains("is used up", StringComparison.Ordinal);
            },
            TimeSpan.FromMilliseconds(500));
        Interlocked.Add(ref _accepted, isAccepted ? 1 : 0);
        return isAccepted;
    }
}
