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
        L1Result<L1Block> head = await new L1Client(new Empty()).GetHeadAsync(TestContext.Current.CancellationToken);

        Assert.StartsWith(
            "empty has no newest block.",
            Assert.IsType<L1Result<L1Block>.Failed>(head).Failure.Message,
            StringComparison.Ordinal);
    }

    private sealed class Empty : IJsonRpc
    {
        public string Endpoint => "empty";

        public Task<L1Result<JsonElement>> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult<L1Result<JsonElement>>(new L1Result<JsonElement>.Ok(JsonElement.Parse("null")));
    }
}
