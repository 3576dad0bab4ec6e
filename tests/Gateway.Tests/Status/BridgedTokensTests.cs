using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Gateway.Tests.Status;

public sealed class BridgedTokensTests
{
    [Fact]
    public async Task Strangers_cause_a_bounded_number_of_readings_of_L1_and_one_leaves_room_for_others()
    {
        FakeTimeProvider time = new();
        CountingL1 l1 = new();
        BridgedTokens tokens = new(new L1Client(l1), default, time);
        Assert.True(await IsReadAsync(token: 0, client: 0));
        int perReading = l1.Calls;
        for (int token = 0; token < 100; token++)
        {
            Assert.Equal(token < 40 && token % 10 < 4, await IsReadAsync(token, client: token / 10));
            Assert.True(await IsReadAsync(0, client: token));
        }

        Assert.Equal(16 * perReading, l1.Calls);
        time.Advance(TimeSpan.FromSeconds(15));
        Assert.True(await IsReadAsync(99, client: 0));

        async Task<bool> IsReadAsync(int token, int client) =>
            await tokens.FindAsync($"0x{token:x40}", $"{client}", TestContext.Current.CancellationToken)
                is not ProblemDocument { Status: 429 };
    }

    private sealed class CountingL1 : IJsonRpc
    {
        public int Calls { get; private set; }

        public string Endpoint => "an L1 that is down";

        public Task<L1Result<JsonElement>> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            Calls++;
            return Task.FromResult<L1Result<JsonElement>>(
                new L1Result<JsonElement>.Failed(new L1Failure.Unavailable(Endpoint)));
        }
    }
}
