using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.L1;

public sealed class L1HeadTests
{
    [Fact]
    public async Task A_node_without_a_newest_block_has_failed_and_is_not_at_height_zero()
    {
        L1Exception failure = await Assert.ThrowsAsync<L1Exception>(
            () => new L1Client(new Empty()).GetHeadAsync(TestContext.Current.CancellationToken));

        Assert.StartsWith("empty has no newest block.", failure.Message, StringComparison.Ordinal);
    }

    private sealed class Empty : IJsonRpc
    {
        public string Endpoint => "empty";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult<JsonElement>(JsonElement.Parse("null"));
    }
}
