using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Tokens;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Gateway.Tests.Status;

public sealed class BridgedTokensTests
{
    private static readonly string Dollars = $"name=0x&symbol=0x555344{0:x58}&decimals=0x{6:x64}";

    private readonly FakeTimeProvider _time = new();
    private readonly CountingL1 _l1 = new();
    private readonly BridgedTokens _tokens;

    public BridgedTokensTests() => _tokens = new(new L1Client(_l1), default, _time);

    [Fact]
    public async Task Any_number_of_tokens_is_answered_from_one_reading_of_L1()
    {
        await FindAsync(0, Dollars);
        int calls = _l1.Calls;
        TokenBridge bridge = new(default, ContractVersions.Of(3));
        for (int token = 1; token < 100; token++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            JsonElement found = JsonElement.Parse(StatusJson.Write(await FindAsync(token, Dollars)));
            Assert.Equal(
                bridge.TokenOnL2(Address.Parse($"0x{token:x40}"), "", "USD", 6),
                Address.Parse($"{found.GetProperty("onL2")}"));
        }

        Assert.Equal(calls, _l1.Calls);
    }

    [Fact]
    public async Task An_L1_that_is_down_is_asked_again_only_after_a_pause()
    {
        _l1.IsDown = true;
        for (int token = 0; token < 10; token++)
        {
            Assert.Equal(503, Assert.IsType<ProblemDocument>(await FindAsync(token, Dollars)).Status);
        }

        Assert.Equal(1, _l1.Calls);
        _l1.IsDown = false;
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.IsNotType<ProblemDocument>(await FindAsync(0, Dollars));
    }

    [Fact]
    public async Task A_missing_malformed_or_long_answer_of_a_getter_is_refused()
    {
        foreach (string name in (string[])["", "name=USD", "name=0x&name=0x", $"name=0x{0:x2050}"])
        {
            ProblemDocument bad = Assert.IsType<ProblemDocument>(await FindAsync(1, $"symbol=0x&decimals=0x&{name}"));
            Assert.Equal(400, bad.Status);
            Assert.Contains("name()", bad.Detail, StringComparison.Ordinal);
        }
    }

    private Task<object> FindAsync(int token, string query) => _tokens.FindAsync(
        $"0x{token:x40}", new QueryCollection(QueryHelpers.ParseQuery(query)), TestContext.Current.CancellationToken);

    /// <summary>Answers every call with the number 3, which is also a contract version.</summary>
    private sealed class CountingL1 : IJsonRpc
    {
        public int Calls { get; private set; }

        public bool IsDown { get; set; }

        public string Endpoint => "a counting L1";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            Calls++;
            return Task.FromResult<JsonElement>(IsDown
                ? throw new L1Exception(new L1Failure.Unavailable(Endpoint))
                : JsonSerializer.SerializeToElement($"0x{3:x64}"));
        }
    }
}
