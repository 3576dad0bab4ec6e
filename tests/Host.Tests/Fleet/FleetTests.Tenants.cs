using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Fleet;
using Cloud.Gateway.Tests.Keys;
using Cloud.Storage;
using Cloud.Testing;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Fleet;

/// <summary>Steps of <see cref="MoveBakeryAsync"/>, which shares its two rollups with them.</summary>
public sealed partial class FleetTests
{
    private static readonly TestAccount Loader = TestAccount.Of(6);

    private async Task OnlyTheHostCallsTheFleetAsync(RollupFleet fleet, string application)
    {
        Dictionary<string, string[]> table = AccessTable.Read("Routes of a process with many rollups");
        using HttpClient http = new() { BaseAddress = fleet.Address };
        string[] mapped = AccessTable.RoutesOf(fleet.Services.GetRequiredService<EndpointDataSource>());
        Assert.Equal(mapped.Order(), table.Keys.Order());
        string document = await http.GetStringAsync("operator/v1/openapi.json", _token);
        Assert.Equal(mapped.Order(), AccessTable.RoutesOf(document).Order());

        string admin = await MakeAsync("admin");
        foreach (string? key in (string?[])[null, application, admin, await MakeAsync("host"), OperatorKey])
        {
            foreach ((string route, string[] who) in table)
            {
                bool isAllowed = who is ["anyone"] || (who is ["the operator key"] && key == OperatorKey);
                Assert.Equal((route, isAllowed), (route, await AccessTable.IsLetInAsync(http, route, key, _token)));
            }
        }

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOf(fleet, "bakery/metrics", null));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOf(fleet, "brewery/metrics", admin));
        Assert.Equal(HttpStatusCode.OK, await StatusOf(fleet, "bakery/metrics", admin));

        async Task<string> MakeAsync(string role) =>
            (await OperateAsync(fleet, "bakery", "keys", new { id = role, role })).GetProperty("secret").GetString()!;
    }

    /// <summary>Sends transfers until the rollup drains.</summary>
    /// <returns>Each accepted one, with the block that its receipt promised, if it had one in time.</returns>
    private async Task<Dictionary<Transaction, string?>> LoadUntilRefusedAsync(RollupFleet fleet)
    {
        Dictionary<Transaction, string?> accepted = [];
        for (ulong nonce = 0; ; nonce++)
        {
            Transaction transfer = Transfer(nonce, Loader);
            if (await AskRpcAsync("eth_sendRawTransaction", transfer.Raw.ToString()) is null)
            {
                return accepted;
            }

            JsonElement? receipt = null;
            await UntilAsync(async () => (receipt = await AskRpcAsync(
                "eth_getTransactionReceipt", transfer.Hash.ToString())) is not { ValueKind: JsonValueKind.Null });
            accepted[transfer] = receipt?.GetProperty("blockNumber").GetString();
        }

        async Task<JsonElement?> AskRpcAsync(string method, string argument)
        {
            using HttpResponseMessage response = await _http.PostAsJsonAsync(
                new Uri(fleet.Address, "bakery/rpc"),
                new { jsonrpc = "2.0", id = 1, method, @params = (string[])[argument] },
                _token);
            return response.IsSuccessStatusCode && (await response.Content.ReadFromJsonAsync<JsonElement>(_token))
                .TryGetProperty("result", out JsonElement result) ? result : null;
        }
    }

    private async Task PromisesAndHooksHoldAsync(
        RollupFleet fleet, string key, Dictionary<Transaction, string?> accepted, HookReceiver receiver)
    {
        Assert.NotEmpty(accepted);
        foreach ((Transaction transfer, string? promised) in accepted)
        {
            await UntilAsync(() => HasAsync(fleet, "eth_getTransactionReceipt", transfer));
            JsonElement receipt = await CallAsync(fleet, key, "eth_getTransactionReceipt", transfer.Hash.ToString());
            string? block = receipt.GetProperty("blockNumber").GetString();
            Assert.Equal(promised ?? block, block);
        }

        // Behind a gap, so that the next removal need not wait until the validators sign again.
        Transaction next = Transfer((ulong)accepted.Count + 1, Loader);
        await CallAsync(fleet, key, "eth_sendRawTransaction", next.Raw.ToString());
        await UntilAsync(() => Task.FromResult(Reported().Contains(next.Hash.ToString())));
        Assert.Empty(accepted.Keys.Select(transfer => transfer.Hash.ToString()).Except(Reported()));
        Assert.All(receiver.Received, message => Assert.Equal("bakery", message.Name));
        string[] ids = [.. receiver.Received.Select(message => message.Body.GetProperty("id").GetString()!).Distinct()];
        Assert.Equal(
            Enumerable.Range(1, ids.Length),
            ids.Select(id => int.Parse(id.Split('-')[1], CultureInfo.InvariantCulture)));
        JsonElement last = (await OperateAsync(fleet, "bakery", "webhooks/bakery/deliveries"))[0];
        Assert.Equal((200, 1), (last.GetProperty("status").GetInt32(), last.GetProperty("attempts").GetInt32()));

        IEnumerable<string?> Reported() =>
            receiver.Received.Select(message => message.Body.GetProperty("data").GetProperty("hash").GetString());
    }

    private async Task TheHostExportsUsageAndCostsAsync(RollupFleet fleet)
    {
        // A fee is booked when its L1 block is final.
        JsonElement[] months = [];
        await UntilAsync(async () =>
        {
            using HttpRequestMessage request = Operator(HttpMethod.Get, new Uri(fleet.Address, "operator/v1/usage"));
            using HttpResponseMessage response = await _http.SendAsync(request, _token);
            months = (await response.Content.ReadFromJsonAsync<JsonElement[]>(_token))!;
            return months.Any(month => !month.GetProperty("l1CostWei").ValueEquals("0"));
        });
        Assert.All(months, month => Assert.Equal("bakery", month.GetProperty("rollup").GetString()));
        Assert.InRange(months.Sum(month => month.GetProperty("requests").GetInt32()), 2, int.MaxValue);
    }

    private void AnArchiveThatWasPackedAgainKeepsItsKeys(RollupFleet fleet)
    {
        string folder = Path.Combine(_folder, "unpacked", "bakery");
        string zip = Path.Combine(_folder, "bakery.zip");
        RollupBackup.Write(zip, RollupBackup.Read(fleet.Find("bakery")!.Folder), null);
        RollupBackup.Restore(zip, folder, DateTimeOffset.UtcNow, []);
        File.WriteAllText(Path.Combine(folder, RollupHandover.KeysFile), "[]");

        string again = Repack("again");
        Assert.Equal("[]", File.ReadAllText(Path.Combine(again, RollupHandover.KeysFile)));
        string tenants = Path.Combine(again, RollupBackup.TenantsFile);
        Assert.Contains("\"wallet\"", File.ReadAllText(tenants), StringComparison.Ordinal);
        Assert.True(OperatingSystem.IsWindows() || !File.GetUnixFileMode(tenants).HasFlag(UnixFileMode.OtherRead));
        File.WriteAllText(Path.Combine(folder, RollupBackup.TenantsFile), "{}");
        StorageException damaged = Assert.Throws<StorageException>(() => Repack("damaged"));
        Assert.EndsWith(RollupBackup.TenantsFile, damaged.File, StringComparison.Ordinal);

        string Repack(string name)
        {
            File.Delete(zip);
            ZipFile.CreateFromDirectory(folder, zip, CompressionLevel.Fastest, includeBaseDirectory: true);
            RollupHandover.Unpack(zip, Path.Combine(_folder, name), DateTimeOffset.UtcNow);
            return Path.Combine(_folder, name);
        }
    }
}
