using System.Net;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Fleet;
using Cloud.Replica.Views;
using Cloud.Testing;

namespace Cloud.Host.Tests.Fleet;

public sealed partial class FleetTests
{
    private static readonly TestAccount User = TestAccount.Of(5);

    private KeyValuePair<string, string?>[] WebhookSettings =>
    [
        new("Gateway:Webhooks:File", Path.Combine(_folder, "hooks.json")),
        new("Gateway:Webhooks:AllowPrivateAddresses", "true"),
    ];

    [Theory]
    [InlineData("bakery\n")]
    [InlineData("bakery\u001b[2J")]
    public async Task A_name_with_control_characters_is_refused_without_repeating_them(string name)
    {
        await using RollupFleet fleet = await StartAsync();
        FleetChange.Refused refused =
            Assert.IsType<FleetChange.Refused>(await fleet.AddAsync(name, default, isCurrent: true, _token));
        Assert.Contains("cannot be a rollup's name", refused.What, StringComparison.Ordinal);
        Assert.DoesNotContain(refused.What, char.IsControl);
    }

    /// <summary>
    /// Moves the bakery under load, while a transaction waits behind a gap. All transactions survive, and so do
    /// its keys, its usage and its own web-hooks. Part of another test, since a deployment takes long.
    /// </summary>
    private async Task MoveBakeryAsync(RollupFleet from, RollupFleet to)
    {
        string key = (await OperateAsync(from, "bakery", "keys", new { id = "wallet", scopes = (string[])["rpc"] }))
            .GetProperty("secret").GetString()!;
        await OnlyTheHostCallsTheFleetAsync(from, key);
        await using HookReceiver receiver = await HookReceiver.StartAsync();
        foreach (string rollup in (string[])["bakery", "brewery"])
        {
            object hook = new { id = rollup, url = receiver.UrlOf(rollup), types = (string[])["transaction"] };
            await OperateAsync(from, rollup, "webhooks", hook);
        }

        Transaction promised = Transfer(0);
        Transaction behindGap = Transfer(2);
        await CallAsync(from, key, "eth_sendRawTransaction", promised.Raw.ToString());
        await CallAsync(from, key, "eth_sendRawTransaction", behindGap.Raw.ToString());
        await UntilAsync(() => HasAsync(from, "eth_getTransactionReceipt", promised));
        JsonElement receipt = await CallAsync(from, "", "eth_getTransactionReceipt", promised.Hash.ToString());

        Task<Dictionary<Transaction, string?>> load = LoadUntilRefusedAsync(from);
        (int code, _, string errors) = await MoveAsync(from, to);
        Assert.True(code == 0, errors);

        Assert.Equal(["brewery"], from.Names);
        ReplicaView built = to.Find("bakery")!.Replica!.View;
        Assert.True(built.Latest.Slot >= RollupBackup.SignFrom(to.Find("bakery")!.Folder));
        await UntilAsync(async () => await ChainIdAsync(to, "bakery/rpc") == 701);
        JsonElement usage = (await OperateAsync(to, "bakery", "usage")).EnumerateArray().Last();
        Assert.Equal(2, usage.GetProperty("total").GetProperty("requests").GetInt32());
        JsonElement kept = Assert.Single((await OperateAsync(to, "bakery", "webhooks")).EnumerateArray());
        Assert.Equal("bakery", kept.GetProperty("id").GetString());
        await UntilAsync(() => HasAsync(to, "eth_getTransactionByHash", behindGap));
        JsonElement after = await CallAsync(to, key, "eth_getTransactionReceipt", promised.Hash.ToString());
        Assert.Equal(receipt.GetProperty("blockNumber").GetString(), after.GetProperty("blockNumber").GetString());
        await PromisesAndHooksHoldAsync(to, key, await load, receiver);
        await TheHostExportsUsageAndCostsAsync(to);
        AnArchiveThatWasPackedAgainKeepsItsKeys(to);
    }

    private static Transaction Transfer(ulong nonce, TestAccount? from = null) => (from ?? User).Sign(new()
    {
        ChainId = 701,
        Nonce = nonce,
        MaxPriorityFeePerGas = 1_000_000,
        MaxFeePerGas = 10_000_000_000,
        GasLimit = 21_000,
        To = Loader.Address,
        Value = from is null ? 400_000_000_000_000_000UL : 0,
    });

    private async Task<bool> HasAsync(RollupFleet fleet, string method, Transaction transaction) =>
        (await CallAsync(fleet, "", method, transaction.Hash.ToString())).ValueKind == JsonValueKind.Object;

    private async Task<JsonElement> CallAsync(RollupFleet fleet, string key, string method, string argument)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(
            new Uri(fleet.Address, $"bakery/rpc/{key}".TrimEnd('/')),
            new { jsonrpc = "2.0", id = 1, method, @params = (string[])[argument] },
            _token);
        JsonElement answer = await response.Content.ReadFromJsonAsync<JsonElement>(_token);
        Assert.True(answer.TryGetProperty("result", out JsonElement result), answer.ToString());
        return result;
    }

    private async Task<JsonElement> OperateAsync(RollupFleet fleet, string rollup, string path, object? body = null)
    {
        using HttpRequestMessage request = Operator(
            body is null ? HttpMethod.Get : HttpMethod.Post, new Uri(fleet.Address, $"{rollup}/operator/v1/{path}"));
        request.Content = body is null ? null : JsonContent.Create(body);
        using HttpResponseMessage response = await _http.SendAsync(request, _token);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadFromJsonAsync<JsonElement>(_token);
    }
}
