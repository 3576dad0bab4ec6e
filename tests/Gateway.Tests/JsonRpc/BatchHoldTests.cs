using System.Net;
using System.Text.Json;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Tests.Support;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.JsonRpc;

/// <summary>When a batch waits for the block of a proof.</summary>
public sealed class BatchHoldTests
{
    private static readonly ClientId Remote = ClientId.Of(IPAddress.Parse("192.0.2.7"));

    private readonly List<string> _steps = [];

    [Fact]
    public async Task A_key_without_the_scope_starts_no_wait()
    {
        ApiKey key = new("app", "hash", ApiScope.Debug, null, null);
        int[] codes = await SendAsync(Remote with { ApiKey = key }, 100, "proof", "proof");
        Assert.Equal([-32001, -32001], codes);
        Assert.Empty(_steps);
    }

    [Fact]
    public async Task A_client_over_its_rate_starts_no_wait()
    {
        int[] codes = await SendAsync(Remote, burst: 2, "proof", "proof");
        Assert.Equal([-32005, -32005], codes);
        Assert.Empty(_steps);
    }

    [Fact]
    public async Task A_batch_waits_once_and_pays_once()
    {
        int[] codes = await SendAsync(Remote, burst: 21, "header", "proof", "proof", "proof");
        Assert.Equal([0, 0, 0, -32005], codes);
        Assert.Equal(["wait", "header", "proof", "proof"], _steps);
    }

    [Fact]
    public async Task What_follows_a_transaction_waits_after_it()
    {
        await SendAsync(ClientId.Of(null), 100, "header", "eth_sendRawTransactionSync", "header", "proof");
        Assert.Equal(["header", "eth_sendRawTransactionSync", "wait", "header", "proof"], _steps);
    }

    /// <returns>The error code of each answer, or 0.</returns>
    private async Task<int[]> SendAsync(ClientId client, int burst, params string[] names)
    {
        RpcMethod proof = Noted("proof") with { Cost = 10 };
        using TestServer server = new(
            [Noted("header"), Noted("eth_sendRawTransactionSync"), proof],
            limits: new LimitOptions { AddressPerSecond = 1, AddressBurst = burst },
            time: new ManualTime(),
            findMoment: (requests, _, _) =>
            {
                if (requests.Any(static request => request.Method.Name == "proof"))
                {
                    _steps.Add("wait");
                }

                return default;
            });
        RpcSession session = new(client);

        // A full bucket may let one request pass that costs more than it holds.
        if (burst < proof.Cost)
        {
            await server.SendAsync("""{"id":1,"method":"net_version"}""", session);
        }

        string batch = JsonSerializer.Serialize(names.Select(static (method, id) => new { id, method }));
        using JsonDocument answers = JsonDocument.Parse(await server.SendAsync(batch, session));
        return
        [
            .. answers.RootElement.EnumerateArray().Select(static answer =>
                answer.TryGetProperty("error", out JsonElement error) ? error.GetProperty("code").GetInt32() : 0),
        ];
    }

    private RpcMethod Noted(string name) => new(name, 0, call =>
    {
        _steps.Add(name);
        call.Result.WriteNullValue();
        return default;
    });
}
