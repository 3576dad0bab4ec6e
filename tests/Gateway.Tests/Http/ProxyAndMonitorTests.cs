using System.Net;
using Cloud.Gateway.Http;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Http;

/// <summary>Requests as proxies and monitors really send them.</summary>
public sealed class ProxyAndMonitorTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Head_answers_as_get_does_without_a_body()
    {
        await using TestChain chain = await TestChain.StartAsync();
        foreach (string path in (string[])["/api/v1/overview", "/api/v1/events", "/api/v1/nothing", "/metrics",
            "/operator/v1/state"])
        {
            using HttpRequestMessage request = new(HttpMethod.Head, path);
            using HttpResponseMessage head = await chain.Http.SendAsync(request, Token);
            using HttpResponseMessage get = await chain.Http.GetAsync(
                path, HttpCompletionOption.ResponseHeadersRead, Token);
            Assert.Equal((path, get.StatusCode), (path, head.StatusCode));
            Assert.Equal(get.Content.Headers.ContentType, head.Content.Headers.ContentType);
            Assert.Empty(await head.Content.ReadAsByteArrayAsync(Token));
        }
    }

    [Fact]
    public async Task A_request_that_is_cut_off_anywhere_is_called_incomplete()
    {
        const string Whole = """{"jsonrpc":"2.0","id":12,"method":"eth_chainId","params":[true]}""";
        await using TestChain chain = await TestChain.StartAsync();
        for (int length = 1; length < Whole.Length; length++)
        {
            Assert.Contains(
                $"incomplete after {length} bytes", await PostAsync(Whole[..length]), StringComparison.Ordinal);
        }

        Assert.Contains("invalid JSON at byte", await PostAsync(Whole + "}"), StringComparison.Ordinal);
        Assert.Contains("nested deeper", await PostAsync(new string('[', 100)), StringComparison.Ordinal);

        async Task<string> PostAsync(string text)
        {
            using StringContent content = new(text, System.Text.Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await chain.Http.PostAsync("/", content, Token);
            return await response.Content.ReadAsStringAsync(Token);
        }
    }

    [Theory]
    [InlineData(0, "127.0.0.1", "192.0.2.9, 192.0.2.3", "192.0.2.3")]
    [InlineData(0, "127.0.0.1", "127.0.0.1, 192.0.2.3, ::1", "192.0.2.3")]
    [InlineData(0, "192.0.2.3", "127.0.0.1", "192.0.2.3")]
    [InlineData(1, "127.0.0.1", "192.0.2.3, 127.0.0.1", "192.0.2.3")]
    public async Task A_proxy_on_this_machine_does_not_make_strangers_local(
        int proxies, string remote, string header, string address)
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Limits:TrustedProxies"] = $"{proxies}");
        DefaultHttpContext context = new() { Connection = { RemoteIpAddress = IPAddress.Parse(remote) } };
        context.Request.Headers["X-Forwarded-For"] = header;
        Assert.True(
            chain.Services.GetRequiredService<ClientResolver>().TryResolve(context, out _, out ClientId client));
        Assert.Equal(ClientId.Of(IPAddress.Parse(address)), client);
    }

    [Fact]
    public async Task A_trusted_proxy_may_name_a_client_with_its_port()
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Limits:TrustedProxies"] = "1");
        foreach ((string header, string address) in ((string, string)[])
        [
            ("192.0.2.3", "192.0.2.3"), ("192.0.2.9, 192.0.2.3:50001", "192.0.2.3"),
            ("2001:db8::1", "2001:db8::1"), ("[2001:db8::1]:50001", "2001:db8::1"), ("unknown", "127.0.0.1"),
        ])
        {
            DefaultHttpContext context = new() { Connection = { RemoteIpAddress = IPAddress.Loopback } };
            context.Request.Headers["X-Forwarded-For"] = header;
            Assert.True(
                chain.Services.GetRequiredService<ClientResolver>().TryResolve(context, out _, out ClientId client));
            Assert.Equal(ClientId.Of(IPAddress.Parse(address)), client);
        }
    }
}
