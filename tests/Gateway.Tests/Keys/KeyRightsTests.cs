using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Tests.Status;
using Cloud.Harness;
using Cloud.Migrations;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Keys;

/// <summary>What a customer's key can and cannot do.</summary>
public sealed class KeyRightsTests : IDisposable
{
    private const string Host = "the-key-of-the-host-with-32-characters";
    private const string ValidatorPath = "validators/0x0000000000000000000000000000000000000001";

    private readonly string _folder = Directory.CreateTempSubdirectory("keys-").FullName;
    private readonly MemoryTenantStore _store = new(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string KeysFile => Path.Combine(_folder, "api-keys.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_replaced_operator_key_is_invalid_also_where_an_earlier_release_saved_it()
    {
        string wallet;
        await using (StatusChain before = await StartAsync())
        {
            wallet = await MakeAsync(before, Host, """{"id":"wallet","scopes":["operator"]}""");
        }

        await using (StatusChain rotated = await StartAsync($"{Host}-2"))
        {
            Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(rotated, "GET keys", Host)).Status);
            Assert.Equal(HttpStatusCode.OK, (await SendAsync(rotated, "GET keys", wallet)).Status);
        }

        string saved = $$"""
            [{"id":"configured-operator","hash":"{{KeyCache.HashOf(Host)}}","scopes":"Operator",
              "rate":null,"expiresAt":null}]
            """;
        await File.WriteAllTextAsync(KeysFile, saved, Token);
        await using StatusChain upgraded = await StartAsync($"{Host}-2");
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(upgraded, "GET keys", Host)).Status);
    }

    [Fact]
    public async Task The_key_and_the_web_hook_in_files_of_93745d0_are_imported_once()
    {
        string archive = Path.Combine(Checkout.Root, "../shared/data/stored-93745d0/folder.tar.xz");
        Assert.SkipUnless(File.Exists(archive), "the stored data of 93745d0 is not beside the repository");
        string[] unpack = ["-xf", archive, "-C", _folder, "--strip-components=1", "--wildcards", "*/api-keys.json"];
        await Command.OutputAsync(
            "", new Dictionary<string, string?>(), "tar", [.. unpack, "*/webhooks.json", "*/audit.jsonl"]);

        // Without AllowPrivateAddresses the hook is listed, and nothing is sent to its address.
        await using StatusChain chain = await StartAsync();
        JsonElement keys = (await SendAsync(chain, "GET keys", Host)).Answer;
        Assert.Equal(["configured-operator", "wallet"], keys.EnumerateArray().Select(key => Text(key, "id")));
        Assert.Equal(100_000, keys[1].GetProperty("perDay").GetInt64());
        Assert.Equal("books", Text((await SendAsync(chain, "GET webhooks", Host)).Answer[0], "id"));
        JsonElement audit = (await SendAsync(chain, "GET audit", Host)).Answer;
        Assert.Equal(["create-webhook", "create-key"], audit.EnumerateArray().Select(entry => Text(entry, "action")));

        await SendAsync(chain, "DELETE keys/wallet", Host);
        await SendAsync(chain, "DELETE webhooks/books", Host);
        await using StatusChain again = await StartAsync();
        Assert.Equal(1, (await SendAsync(again, "GET keys", Host)).Answer.GetArrayLength());
        Assert.Equal(0, (await SendAsync(again, "GET webhooks", Host)).Answer.GetArrayLength());
        Assert.Equal(4, (await SendAsync(again, "GET audit", Host)).Answer.GetArrayLength());
    }

    [Fact]
    public async Task A_key_makes_none_with_more_than_it_has_and_passes_on_the_bounds_that_are_left_out()
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, Host, """
            {"id":"admin","scopes":["operator"],"maxEther":0,"perDay":50,"perMonth":90,"perSecond":20,
             "expiresAt":"2100-01-01T00:00:00Z"}
            """);
        foreach (string field in (string[])
        [
            """ "maxEther":0.1 """, """ "perDay":51 """, """ "perMonth":91 """, """ "perSecond":21 """,
            """ "perSecond":0 """, """ "burst":201,"perSecond":1 """, """ "scopes":["host"] """,
            """ "expiresAt":"2101-01-01T00:00:00Z" """,
        ])
        {
            var (status, problem) = await SendAsync(chain, "POST keys", admin, $$"""{"id":"more",{{field}}}""");
            Assert.Equal((HttpStatusCode.Forbidden, field.Split('"')[1]), (status, Text(problem, "parameter")));
        }

        await MakeAsync(chain, admin, """{"id":"staker","scopes":["validators","rpc"]}""");
        JsonElement made = (await SendAsync(chain, "GET keys", Host)).Answer[2];
        Assert.Equal(
            ["staker", "0", "50", "90", "20", "2100-01-01T00:00:00.000Z"],
            ((string[])["id", "maxEther", "perDay", "perMonth", "perSecond", "expiresAt"])
                .Select(field => made.GetProperty(field).ToString()));
    }

    [Theory]
    [InlineData("\"perDay\":3", 3, "the key admin has 3 units a day")]
    [InlineData("\"perSecond\":1,\"burst\":100", 100, "rate limit exceeded")]
    public async Task Making_and_deleting_keys_multiplies_no_bound(string bound, int units, string refusal)
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, Host, $$"""{"id":"admin","scopes":["operator"],{{bound}}}""");
        string first = await MakeAsync(chain, admin, """{"id":"first","scopes":["rpc"]}""");
        for (int i = 0; i < units; i++)
        {
            Assert.Contains("\"result\"", await CallAsync(chain, first, "eth_chainId"), StringComparison.Ordinal);
        }

        string second = await MakeAsync(chain, admin, """{"id":"second","scopes":["operator"]}""");
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "DELETE keys/first", second)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "DELETE keys/admin", second)).Status);
        Assert.Contains(refusal, await CallAsync(chain, second, "eth_chainId"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_host_drains_and_no_customer_deletes_its_keys()
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, Host, """{"id":"admin","scopes":["operator"]}""");
        string deploys = await MakeAsync(chain, Host, """{"id":"deploys","scopes":["host"]}""");
        string[] routes =
        [
            "DELETE keys/configured-operator", "DELETE keys/deploys", "POST drain", $"POST {ValidatorPath}/force-exit",
        ];
        foreach (string route in routes)
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(chain, route, admin)).Status);
        }

        Assert.False(chain.IsDraining);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "POST drain", deploys)).Status);
        Assert.True(chain.IsDraining);
    }

    [Fact]
    public async Task Json_rpc_needs_the_scope_rpc_and_traces_the_scope_debug()
    {
        await using StatusChain chain = await StartAsync();
        string rpc = await MakeAsync(chain, Host, """{"id":"wallet","scopes":["rpc"]}""");
        string debug = await MakeAsync(chain, Host, """{"id":"tracer","scopes":["debug"]}""");
        Assert.Contains("\"result\"", await CallAsync(chain, rpc, "eth_chainId"), StringComparison.Ordinal);
        Assert.Contains("the scope rpc", await CallAsync(chain, debug, "eth_chainId"), StringComparison.Ordinal);
        foreach (string method in (string[])["debug_traceTransaction", "debug_getRawHeader", "ots_traceTransaction"])
        {
            Assert.Contains("the scope debug", await CallAsync(chain, rpc, method), StringComparison.Ordinal);
            Assert.Contains("argument", await CallAsync(chain, debug, method), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Bodies_that_are_too_long_or_malformed_and_ids_of_dots_are_refused_by_name()
    {
        await using StatusChain chain = await StartAsync();
        string tooLong = "{}" + new string(' ', (1 << 20) - 1);
        string[] paying = ["POST validators", $"POST {ValidatorPath}/exit", $"POST {ValidatorPath}/withdraw"];
        (string Route, string Body, string Parameter)[] cases =
        [
            .. from route in paying
            from body in (string[])[tooLong, "null", "{", "[]", " ", """{"amount":1}"""]
            select (route, body, "body"),
            ("POST validators", """{"withdrawer":null,"withdrawer":null}""", "body"),
            ("POST validators", """{"keystore":null,"password":"a word"}""", "keystore"),
            ("POST validators", $$"""{"withdrawer":"0x{{new string('0', 40)}}"}""", "withdrawer"),
            ("POST validators", """{"withdrawer":"0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92267"}""", "withdrawer"),
            ("POST keys", """{"id":".."}""", "id"),
            ("POST keys", """{"id":"."}""", "id"),
            ("POST keys", """{"id":"configured-operator"}""", "id"),
            ("POST keys", """{"id":"a","scopes":[null]}""", "scopes"),
            ("POST webhooks", """{"id":".."}""", "id"),
        ];
        foreach ((string route, string body, string parameter) in cases)
        {
            (HttpStatusCode status, JsonElement problem) = await SendAsync(chain, route, Host, body);
            Assert.Equal((route, HttpStatusCode.BadRequest), (route, status));
            Assert.Equal(parameter, Text(problem, "parameter"));
            Assert.True(body != tooLong || problem.GetProperty("limit").GetInt32() == 1 << 20);
        }
    }

    [Fact]
    public async Task A_key_without_maxEther_has_none_to_spend_or_to_give_unless_it_is_the_hosts()
    {
        await using StatusChain chain = await StartAsync();
        string admin = await MakeAsync(chain, Host, """{"id":"a","role":"admin"}""");
        string rich = await MakeAsync(chain, Host, """{"id":"b","role":"admin","maxEther":5}""");
        await MakeAsync(chain, rich, """{"id":"c","scopes":["validators"]}""");
        await MakeAsync(chain, Host, """{"id":"d","role":"host"}""");
        await SendAsync(chain, "PATCH keys/b", Host, """{"perDay":9}""");
        JsonElement keys = (await SendAsync(chain, "GET keys", Host)).Answer;
        Assert.Equal(
            ["0", "5", "0", "null", "null"],
            keys.EnumerateArray().Select(static key => key.GetProperty("maxEther").GetRawText()));

        (string Route, string? Body)[] ways =
        [
            ("POST keys", """{"id":"e","maxEther":1}"""), ("PATCH keys/a", """{"maxEther":1}"""),
            ("POST keys/b/rotate", null),
        ];
        foreach ((string route, string? body) in ways)
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(chain, route, admin, body)).Status);
        }
    }

    [Theory]
    [InlineData("perSecond", "1e400")]
    [InlineData("perSecond", "1e308")]
    [InlineData("perSecond", "1e-320")]
    [InlineData("perSecond", "\"Infinity\"")]
    [InlineData("burst", "1e400")]
    [InlineData("burst", "\"NaN\"")]
    [InlineData("maxEther", "1e-25")]
    public async Task A_limit_that_is_no_usable_number_is_refused_by_name(string field, string number)
    {
        await using StatusChain chain = await StartAsync();
        await MakeAsync(chain, Host, """{"id":"old","perSecond":1}""");
        (string, string)[] ways = [("POST keys", "\"new\""), ("PATCH keys/old", "null")];
        foreach ((string route, string id) in ways)
        {
            var (status, problem) = await SendAsync(chain, route, Host, $$"""{"id":{{id}},"{{field}}":{{number}}}""");
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.Equal(field, Text(problem, "parameter"));
        }
    }

    [Theory]
    [InlineData(double.PositiveInfinity, double.PositiveInfinity, "\"result\"")]
    [InlineData(1e-320, 100, "rate limit exceeded")]
    public async Task A_stored_key_with_such_a_rate_is_listed_served_backed_up_and_changed(
        double perSecond, double burst, string lastAnswer)
    {
        ApiKey stored = new("old", KeyCache.HashOf("secret"), ApiScope.Rpc, new(perSecond, burst), null);
        await _store.ExecuteAsync(new ImportConfig([stored], []), Token);
        await using StatusChain chain = await StartAsync();
        for (int i = 0; i < 100; i++)
        {
            await CallAsync(chain, "secret", "eth_chainId");
        }

        Assert.Contains(lastAnswer, await CallAsync(chain, "secret", "eth_chainId"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "GET keys", Host)).Status);
        string backup =
            JsonSerializer.Serialize(await TenantArchive.ReadAsync(_store, false, Token), TenantArchive.Json);
        Assert.Equal(stored, Assert.Single(TenantArchive.Parse(backup).Config.State.Keys));
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(chain, "PATCH keys/old", Host, """{"perDay":9}""")).Status);
    }

    [Fact]
    public async Task Only_the_scope_host_sees_the_webhooks_of_the_configuration_and_of_the_hosts_keys()
    {
        string url = $"{Loopback.FreeAddress()}/token";
        await using StatusChain chain = await StatusChain.StartAsync(builder =>
        {
            builder.Configuration["Gateway:Keys:OperatorKey"] = Host;
            builder.Configuration["Gateway:Webhooks:AllowPrivateAddresses"] = "true";
            builder.Configuration["Gateway:Webhooks:Hooks:0:Id"] = "configured";
            builder.Configuration["Gateway:Webhooks:Hooks:0:Url"] = url;
            builder.Configuration["Gateway:Webhooks:Hooks:0:Secret"] = Host;
        });
        string admin = await MakeAsync(chain, Host, """{"id":"admin","role":"admin"}""");
        string staff = await MakeAsync(chain, Host, """{"id":"staff","role":"host"}""");
        foreach ((string id, string key) in ((string, string)[])[("first", Host), ("second", staff), ("own", admin)])
        {
            await SendAsync(chain, "POST webhooks", key, $$"""{"id":"{{id}}","url":"{{url}}"}""");
        }

        Assert.Equal(4, (await SendAsync(chain, "GET webhooks", staff)).Answer.GetArrayLength());
        JsonElement seen = (await SendAsync(chain, "GET webhooks", admin)).Answer;
        Assert.Equal("own", Text(Assert.Single(seen.EnumerateArray()), "id"));
        string[] routes =
            ["POST webhooks/configured/enable", "GET webhooks/first/deliveries", "DELETE webhooks/second"];
        foreach (string route in routes)
        {
            Assert.Equal(HttpStatusCode.NotFound, (await SendAsync(chain, route, admin)).Status);
        }
    }

    private static string Text(JsonElement element, string field) => element.GetProperty(field).GetString()!;

    private static async Task<string> MakeAsync(StatusChain chain, string maker, string body) =>
        Text((await SendAsync(chain, "POST keys", maker, body)).Answer, "secret");

    private static async Task<string> CallAsync(StatusChain chain, string key, string method)
    {
        using StringContent call = new(
            $$"""{"jsonrpc":"2.0","id":1,"method":"{{method}}","params":[]}""", Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await chain.Http.PostAsync($"/rpc/{key}", call, Token);
        return await response.Content.ReadAsStringAsync(Token);
    }

    private static async Task<(HttpStatusCode Status, JsonElement Answer)> SendAsync(
        StatusChain chain, string route, string key, string? body = null)
    {
        string[] parts = route.Split(' ');
        using HttpRequestMessage request = new(new HttpMethod(parts[0]), $"/operator/v1/{parts[1]}");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await chain.Http.SendAsync(request, Token);
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsStringAsync(Token)));
    }

    private Task<StatusChain> StartAsync(string operatorKey = Host) => StatusChain.StartAsync(builder =>
    {
        builder.Configuration["Gateway:Keys:OperatorKey"] = operatorKey;
        builder.Services.AddSingleton<ITenantStore>(_store).AddTenantFiles();
        builder.Configuration["Gateway:Keys:AuditFile"] = Path.Combine(_folder, "audit.jsonl");
        builder.Configuration["Gateway:Keys:File"] = KeysFile;
        builder.Configuration["Gateway:Webhooks:File"] = Path.Combine(_folder, "webhooks.json");
    });
}
