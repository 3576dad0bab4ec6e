using System.Net;
using System.Net.WebSockets;
using System.Text;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Http;

/// <summary>Keys and prefixes where clients and proxies put them.</summary>
public sealed class TypedRequestTests : IDisposable
{
    private const string Key = "an-operator-key-for-these-tests-only";

    private readonly DirectoryInfo _dashboard = Directory.CreateTempSubdirectory("dashboard");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData($"{Key}:", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData($":{Key}", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData($"prometheus:{Key}", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData(Key, HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData("no-such-key:", HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    [InlineData(":no-such-key", HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    [InlineData("user-of-a-proxy:its-password", HttpStatusCode.Unauthorized, HttpStatusCode.OK)]
    public async Task A_key_counts_in_basic_authentication(string pair, HttpStatusCode asOperator, HttpStatusCode asRpc)
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Keys:OperatorKey"] = Key);
        chain.Http.DefaultRequestHeaders.Authorization =
            new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(pair)));
        using HttpResponseMessage me = await chain.Http.GetAsync("/operator/v1/me", Token);
        using StringContent call = new("""{"id":1,"method":"eth_chainId"}""", Encoding.UTF8, "application/json");
        using HttpResponseMessage rpc = await chain.Http.PostAsync("/rpc", call, Token);
        Assert.Equal((asOperator, asRpc), (me.StatusCode, rpc.StatusCode));
    }

    [Theory]
    [InlineData("rpc")]
    [InlineData("ws")]
    public async Task One_url_with_a_key_serves_http_and_websocket(string path)
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Keys:OperatorKey"] = Key);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new UriBuilder(chain.Address) { Scheme = "ws", Path = $"/{path}/{Key}" }.Uri, Token);
        using StringContent call = new("""{"id":1,"method":"eth_chainId"}""", Encoding.UTF8, "Application/JSON");
        using HttpResponseMessage rpc = await chain.Http.PostAsync($"/{path}/{Key}", call, Token);
        Assert.Equal(HttpStatusCode.OK, rpc.StatusCode);
    }

    [Theory]
    [InlineData("/l2", "/l2")]
    [InlineData("/l2/", "/l2")]
    [InlineData("/v1.0/l2", "/v1.0/l2")]
    [InlineData("/", "")]
    [InlineData("/a/../b", "")]
    [InlineData("//other.example", "")]
    [InlineData("/\"><script>", "")]
    public async Task The_dashboard_names_its_files_under_a_plain_prefix_of_a_proxy(string prefix, string expected)
    {
        string page = Path.Combine(_dashboard.FullName, "index.html");
        await File.WriteAllTextAsync(page, """<script src="/app.js">""", Token);
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Status:DashboardFolder"] = _dashboard.FullName);
        chain.Http.DefaultRequestHeaders.Add("X-Forwarded-Prefix", prefix);
        Assert.Equal($"""<script src="{expected}/app.js">""", await chain.Http.GetStringAsync("/", Token));
    }

    public void Dispose() => _dashboard.Delete(recursive: true);
}
