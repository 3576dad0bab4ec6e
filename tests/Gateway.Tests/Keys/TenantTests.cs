using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Tenants;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Keys;

/// <summary>Roles, required keys, and gateways that share their tenants' state.</summary>
public sealed class TenantTests
{
    private const string Host = "the-key-of-the-host-with-32-characters";

    private static readonly string[] Scopes =
        ["rpc", "debug", "webhooks", "validators", "operator-read", "operator", "host"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_route_lets_in_only_the_keys_that_the_table_in_the_docs_names(bool requiresKeys)
    {
        Dictionary<string, string[]> table = AccessTable.Read("Routes of a rollup");
        await using StatusChain chain = await StartAsync(requiresKeys: requiresKeys);
        await using StatusChain other = await StartAsync();
        string[] mapped = AccessTable.RoutesOf(chain.Services.GetRequiredService<EndpointDataSource>());
        Assert.Equal(mapped.Order(), table.Keys.Order());
        Assert.Equal(
            mapped.Where(route => route.Contains("/v1/", StringComparison.Ordinal)).Order(),
            AccessTable.RoutesOf(await chain.Http.GetStringAsync("/api/v1/openapi.json", Token))
                .Concat(AccessTable.RoutesOf(await chain.Http.GetStringAsync("/operator/v1/openapi.json", Token)))
                .Order());

        List<(string Name, string? Key, string[] Is)> callers =
            [("nobody", null, ["no key"]), ("the host", Host, ["any key", .. Scopes])];
        foreach (string scope in Scopes)
        {
            string body = $$"""{"id":"{{scope}}","scopes":["{{scope}}"]}""";
            string[] implied = scope == "operator" ? Scopes[..^1] : [scope];
            callers.Add((scope, await MakeAsync(chain, body), ["any key", .. implied]));
            callers.Add(($"{scope} of another rollup", await MakeAsync(other, body), []));
        }

        List<string> wrong = [];
        foreach (string route in mapped.OrderBy(route => route.EndsWith("/drain", StringComparison.Ordinal)))
        {
            foreach ((string name, string? key, string[] rights) in callers)
            {
                bool isAllowed = table[route].Any(who => who == "anyone" || rights.Contains(who)
                    || (!requiresKeys && (who == "anyone by default" || (who == "no key by default" && key is null))));
                if (await AccessTable.IsLetInAsync(chain.Http, route, key, Token) != isAllowed)
                {
                    wrong.Add($"{route} {(isAllowed ? "refuses" : "lets in")} {name}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task A_client_over_its_quota_gains_nothing_by_leaving_its_key_out_and_reads_its_own_usage()
    {
        await using StatusChain chain = await StartAsync(requiresKeys: true);
        string key = await MakeAsync(chain, """{"id":"app","role":"application","perDay":1}""");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(chain, key));
        Assert.Equal(HttpStatusCode.TooManyRequests, await CallAsync(chain, key));
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(chain, null));

        JsonElement me = JsonElement.Parse((await SendAsync(chain, "GET /operator/v1/me", key)).Body);
        Assert.Equal("application", me.GetProperty("key").GetProperty("role").GetString());
        Assert.Equal(
            """{"units":1,"requests":1,"refused":1}""", me.GetProperty("usage").GetProperty("total").ToString());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task A_quota_that_a_client_can_avoid_by_leaving_its_key_out_is_warned_of(bool requiresKeys, int count)
    {
        await using StatusChain chain = await StartAsync(requiresKeys: requiresKeys);
        Assert.Equal(0, await WarningsAsync("POST /operator/v1/keys", """{"id":"a","role":"application"}"""));
        Assert.Equal(count, await WarningsAsync("POST /operator/v1/keys", """{"id":"b","role":"admin","perDay":9}"""));
        Assert.Equal(count, await WarningsAsync("PATCH /operator/v1/keys/a", """{"perMonth":9}"""));
        await ExpectAsync(chain, 200, "PUT quotas/keyless", Host, """{"perDay":1}""");
        Assert.Equal(0, await WarningsAsync("PATCH /operator/v1/keys/a", """{"perMonth":8}"""));

        async Task<int> WarningsAsync(string route, string body) => JsonElement
            .Parse((await SendAsync(chain, route, Host, body)).Body).GetProperty("warnings").GetArrayLength();
    }

    [Fact]
    public async Task The_quotas_of_a_rollup_bind_every_key_and_none_and_leave_the_status_api_open()
    {
        await using StatusChain chain = await StartAsync(requiresKeys: true);
        string admin = await MakeAsync(chain, """{"id":"admin","role":"admin"}""");
        await ExpectAsync(chain, 403, "PUT quotas/keyless", admin, """{"perDay":1}""");
        await ExpectAsync(chain, 400, "PUT quotas/keyless", Host, """{"perDay":-1}""");
        await ExpectAsync(chain, 200, "PUT quotas/keyless", Host, """{"perDay":1}""");
        await ExpectAsync(chain, 200, "PUT quotas/rollup", Host, """{"perMonth":2}""");
        foreach (string? key in (string?[])[null, admin])
        {
            Assert.Equal(HttpStatusCode.OK, await CallAsync(chain, key));
            Assert.Equal(HttpStatusCode.TooManyRequests, await CallAsync(chain, key));
        }

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "GET /api/v1/tips", null)).Status);
        JsonElement quotas = await ExpectAsync(chain, 200, "GET quotas", admin);
        Assert.Equal(2, quotas.GetProperty("rollup").GetProperty("month").GetProperty("units").GetInt32());
        await ExpectAsync(chain, 200, "PUT quotas/rollup", Host, "{}");
        await ExpectAsync(chain, 200, "PUT quotas/keyless", Host, """{"perDay":0}""");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(chain, admin));
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(chain, null));

        // One address leaves the rest to the others.
        await ExpectAsync(chain, 200, "PUT quotas/keyless", Host, """{"perDay":100,"perAddress":1000}""");
        RateGate gate = chain.Services.GetRequiredService<RateGate>();
        foreach (string address in (string[])["192.0.2.1", "192.0.2.2"])
        {
            ClientId client = ClientId.Of(IPAddress.Parse(address));
            Assert.Equal(10, Enumerable.Range(0, 100).Count(_ => gate.TryTakeCall(client, 1) is null));
        }
    }

    [Fact]
    public async Task With_a_limit_for_each_address_no_number_of_strangers_shuts_out_the_next_caller()
    {
        await using StatusChain chain = await StartAsync();
        await ExpectAsync(chain, 400, "PUT quotas/rollup", Host, """{"perAddress":3}""");
        await ExpectAsync(chain, 400, "PUT quotas/keyless", Host, """{"perAddress":0}""");
        JsonElement quotas = await ExpectAsync(chain, 200, "PUT quotas/keyless", Host, """{"perAddress":3}""");
        Assert.Equal(3, quotas.GetProperty("keyless").GetProperty("perAddress").GetInt32());

        RateGate gate = chain.Services.GetRequiredService<RateGate>();
        Assert.All(
            Enumerable.Range(1, 200).Select(static host => ClientId.Of(IPAddress.Parse($"192.0.2.{host}"))),
            client => Assert.Equal(3, Enumerable.Range(0, 5).Count(_ => gate.TryTakeCall(client, 1) is null)));
    }

    [Theory]
    [InlineData("true", "configured-operator other", 0)]
    [InlineData("false", "configured-operator deputy other till", 1)]
    public async Task A_revocation_names_what_the_key_has_made_and_can_end_it(string cascade, string left, int hooks)
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, """{"id":"admin","role":"admin"}""");
        await MakeAsync(chain, """{"id":"other","role":"admin"}""");
        string deputy = (await ExpectAsync(chain, 200, "POST keys", admin, """{"id":"deputy","role":"admin"}"""))
            .GetProperty("secret").GetString()!;
        await ExpectAsync(chain, 200, "POST keys", deputy, """{"id":"till","role":"application"}""");
        await ExpectAsync(chain, 200, "POST webhooks", deputy, """{"id":"ledger","url":"https://hooks.invalid/"}""");
        Assert.Equal(["configured-operator", "", "admin", "configured-operator", "deputy"], await ListAsync("madeBy"));

        const string Made = """{"keys":["deputy","till"],"webhooks":["ledger"]}""";
        Assert.Equal(Made, $"{await ExpectAsync(chain, 200, "GET keys/admin/made", Host)}");
        await ExpectAsync(chain, 400, "DELETE keys/admin?cascade=yes", Host);
        JsonElement removed = await ExpectAsync(chain, 200, $"DELETE keys/admin?cascade={cascade}", Host);

        Assert.Equal(Made, $"{removed.GetProperty("made")}");
        Assert.Equal(left.Split(' '), await ListAsync("id"));
        Assert.Equal(hooks, (await ExpectAsync(chain, 200, "GET webhooks", Host)).GetArrayLength());

        async Task<IEnumerable<string>> ListAsync(string field) =>
            (await ExpectAsync(chain, 200, "GET keys", Host)).EnumerateArray()
                .Select(key => $"{key.GetProperty(field)}");
    }

    [Fact]
    public async Task A_key_cannot_hide_what_it_has_made_behind_one_that_it_deletes()
    {
        await using StatusChain chain = await StartAsync();
        string leaked = await MakeAsync(chain, """{"id":"leaked","role":"admin"}""");
        string between = (await ExpectAsync(chain, 200, "POST keys", leaked, """{"id":"between","role":"admin"}"""))
            .GetProperty("secret").GetString()!;
        await ExpectAsync(chain, 200, "POST keys", between, """{"id":"kept","role":"admin"}""");
        await ExpectAsync(chain, 200, "POST webhooks", between, """{"id":"tap","url":"https://hooks.invalid/"}""");
        await ExpectAsync(chain, 200, "DELETE keys/between", leaked);

        JsonElement removed = await ExpectAsync(chain, 200, "DELETE keys/leaked?cascade=true", Host);
        Assert.Equal("""{"keys":["kept"],"webhooks":["tap"]}""", $"{removed.GetProperty("made")}");
    }

    [Fact]
    public async Task A_customer_who_takes_the_name_of_a_deleted_key_cannot_revoke_the_hosts_keys_with_it()
    {
        await using StatusChain chain = await StartAsync();
        string staff = await MakeAsync(chain, """{"id":"staff","role":"host"}""");
        await ExpectAsync(chain, 200, "POST keys", staff, """{"id":"deploys","role":"host"}""");
        await ExpectAsync(chain, 200, "DELETE keys/staff", Host);
        string admin = await MakeAsync(chain, """{"id":"admin","role":"admin"}""");

        await ExpectAsync(chain, 200, "POST keys", admin, """{"id":"staff","role":"admin"}""");
        await ExpectAsync(chain, 200, "DELETE keys/staff?cascade=true", admin);

        await ExpectAsync(chain, 200, "GET keys/deploys/made", Host);
    }

    [Fact]
    public async Task A_changed_key_keeps_its_usage_and_binds_the_keys_below_it_and_no_key_gains_rights()
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, """{"id":"admin","role":"admin","maxEther":0}""");
        await MakeAsync(chain, """{"id":"free","role":"admin"}""");
        string app = await SecretAsync("POST keys", """{"id":"app","role":"application"}""");
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new UriBuilder(chain.Address) { Scheme = "ws", Path = $"ws/{app}" }.Uri, Token);

        JsonElement changed = await ExpectAsync(chain, 200, "PATCH keys/admin", Host, """{"PerDay":1}""");
        Assert.Equal(0, changed.GetProperty("maxEther").GetInt32());
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(new byte[64], Token));
        Assert.Equal(HttpStatusCode.OK, await CallAsync(chain, app));
        Assert.Equal(HttpStatusCode.TooManyRequests, await CallAsync(chain, app));

        await ExpectAsync(chain, 403, "PATCH keys/admin", admin, """{"perDay":null}""");
        await ExpectAsync(chain, 403, "PATCH keys/app", admin, """{"maxEther":1}""");
        await ExpectAsync(chain, 403, "POST keys/free/rotate", admin);
        await ExpectAsync(chain, 400, "PATCH keys/app", admin, """{"role":"admin"}""");
        await ExpectAsync(chain, 400, "PATCH keys/app", admin, """{"perDay":0}""");

        string rotated = await SecretAsync("POST keys/admin/rotate");
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(chain, admin));
        Assert.Equal(HttpStatusCode.TooManyRequests, await CallAsync(chain, rotated));
        await ExpectAsync(chain, 200, "PATCH keys/admin", Host, """{"perDay":null}""");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(chain, app));

        async Task<string> SecretAsync(string route, string? body = null) =>
            (await ExpectAsync(chain, 200, route, admin, body)).GetProperty("secret").GetString()!;
    }

    [Fact]
    public async Task A_key_made_at_one_gateway_works_at_the_other_until_it_is_deleted_there_and_its_socket_closes()
    {
        MemoryTenantStore store = new(TimeProvider.System) { IsShared = true };
        FaultyStore cut = new(store);
        await using StatusChain one = await StartAsync(store);
        await using StatusChain two = await StartAsync(cut);
        KeyCache copy = two.Services.GetRequiredService<KeyCache>();
        string key = await MakeAsync(one, """{"id":"app","role":"application"}""");
        await TestChain.UntilAsync(() => copy.Find(key) is not null);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new UriBuilder(two.Address) { Scheme = "ws", Path = $"ws/{key}" }.Uri, Token);

        // No request waits for the store.
        cut.IsCut = true;
        Assert.Equal(HttpStatusCode.OK, await CallAsync(two, key));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await SendAsync(two, "DELETE /operator/v1/keys/app")).Status);
        cut.IsCut = false;

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(one, "DELETE /operator/v1/keys/app")).Status);
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(new byte[64], Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(two, key));
        JsonElement audit = JsonElement.Parse((await SendAsync(two, "GET /operator/v1/audit")).Body);
        Assert.Equal(["app", "app"], audit.EnumerateArray().Select(entry => entry.GetProperty("subject").GetString()));
    }

    [Fact]
    public async Task A_gateway_that_starts_before_its_store_calls_no_key_invalid()
    {
        MemoryTenantStore store = new(TimeProvider.System);
        FaultyStore cut = new(store) { IsCut = true };
        await using StatusChain one = await StartAsync(store);
        string key = await MakeAsync(one, """{"id":"app","role":"application"}""");
        await using StatusChain two = await StartAsync(cut);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await CallAsync(two, key));
        cut.IsCut = false;
        await TestChain.UntilAsync(() => two.Services.GetRequiredService<KeyCache>().IsLoaded);
        Assert.Equal(HttpStatusCode.OK, await CallAsync(two, key));
    }

    [Fact]
    public async Task The_monthly_export_keeps_the_usage_of_deleted_keys_and_a_name_stays_text()
    {
        MemoryTenantStore store = new(TimeProvider.System);
        await using StatusChain chain = await StartAsync(store);
        await CallAsync(chain, await MakeAsync(chain, """{"id":"app","role":"admin"}"""));
        await SendAsync(chain, "DELETE /operator/v1/keys/app");
        BookL1Cost cost = new("0x01", chain.Time.GetUtcNow(), 12_345_678_901_234_567_891m);
        await store.ExecuteAsync(cost, Token);
        await store.ExecuteAsync(cost, Token);

        string month = MonthUsage.NameOf(chain.Time.GetUtcNow());
        Assert.Equal(
            "rollup,month,units,requests,refused,l1Transactions,l1CostWei,validatorsPaidWei,validatorsReturnedWei\r\n"
            + $"\"'=1+1,\"\"x\",\"{month}\",1,1,0,1,\"12345678901234567891\",\"0\",\"0\"\r\n",
            (await SendAsync(chain, $"GET /operator/v1/usage/months?format=csv&month={month}")).Body);
        Assert.Equal("[]", (await SendAsync(chain, "GET /operator/v1/usage/months?month=1999-01")).Body);
    }

    [Fact]
    public async Task Bad_requests_are_refused_with_the_parameter_that_is_wrong()
    {
        await using StatusChain chain = await StartAsync();
        (string Route, string? Body, string Parameter)[] requests =
        [
            ("GET usage/months?month=2026-13", null, "month"),
            ("GET usage/months?format=xls", null, "format"),
            ("POST keys", """{"id":"a","role":"king"}""", "role"),
            ("POST keys", """{"id":"a","role":"admin","scopes":[]}""", "role"),
            ("POST webhooks", """{"id":"a","url":"https://hooks.invalid/","types":[null]}""", "types"),
            ("POST webhooks", new string(' ', (1 << 20) + 1), "body"),
        ];
        foreach ((string route, string? body, string parameter) in requests)
        {
            (HttpStatusCode status, string problem) =
                await SendAsync(chain, route.Replace(" ", " /operator/v1/"), Host, body);
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.Equal(parameter, JsonElement.Parse(problem).GetProperty("parameter").GetString());
        }
    }

    private static Task<StatusChain> StartAsync(ITenantStore? store = null, bool requiresKeys = false) =>
        StatusChain.StartAsync(builder =>
        {
            builder.Services.AddSingleton(store ?? new MemoryTenantStore(TimeProvider.System));
            builder.Configuration["Gateway:Keys:OperatorKey"] = Host;
            builder.Configuration["Gateway:Keys:RequireForRpc"] = $"{requiresKeys}";
            builder.Configuration["Gateway:Keys:RequireForMetrics"] = $"{requiresKeys}";
            builder.Configuration["Gateway:Status:Name"] = "=1+1,\"x";
        });

    private static async Task<JsonElement> ExpectAsync(
        StatusChain chain, int expected, string route, string key, string? body = null)
    {
        (HttpStatusCode status, string text) = await SendAsync(chain, route.Replace(" ", " /operator/v1/"), key, body);
        Assert.True(expected == (int)status, $"{route} got {status} {text}");
        return JsonElement.Parse(text);
    }

    private static async Task<string> MakeAsync(StatusChain chain, string body) =>
        JsonElement.Parse((await SendAsync(chain, "POST /operator/v1/keys", Host, body)).Body)
            .GetProperty("secret").GetString()!;

    private static async Task<HttpStatusCode> CallAsync(StatusChain chain, string? key) =>
        (await SendAsync(chain, "POST /rpc", key, """{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}""")).Status;

    private static async Task<(HttpStatusCode Status, string Body)> SendAsync(
        StatusChain chain, string route, string? key = Host, string? body = null)
    {
        string[] parts = route.Split(' ');
        using HttpRequestMessage request = new(new HttpMethod(parts[0]), parts[1]);
        request.Headers.Authorization = key is null ? null : new("Bearer", key);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await chain.Http.SendAsync(request, Token);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Token));
    }
}
