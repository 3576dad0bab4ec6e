using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Execution.Processing;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Tests;

/// <summary>The chain definition that the program prints when it starts.</summary>
public sealed class ChainDefinitionTests
{
    [Fact]
    public void It_has_the_endpoints_and_only_the_contracts_that_the_rollup_has()
    {
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 5 },
            Rollup = default,
            Timing = new RollupPlan().TimingFrom(DateTimeOffset.UnixEpoch),
        };
        RollupDeployment old = new(1, 0, default, default, default, 1, default, genesis);
        Address portal = Address.Parse($"0x{7:x40}");

        JsonNode chain = Define(
            old with { Portal = portal, Genesis = genesis with { Accounts = [Predeploys.Multicall3] } });
        Assert.Equal((5, 1), ((int)chain["id"]!, (int)chain["sourceId"]!));
        Assert.Equal(
            """{"default":{"http":["http://node:1/rpc"],"webSocket":["ws://node:1/ws"]}}""",
            chain["rpcUrls"]!.ToJsonString());
        Assert.Equal($"{Predeploys.Multicall3.Address}", (string?)chain["contracts"]!["multicall3"]!["address"]);
        Assert.Equal($"{portal}", (string?)chain["contracts"]!["portal"]!["1"]!["address"]);
        Assert.Equal((1000, 150), ((int)chain["blockTime"]!, (int)chain["experimental_preconfirmationTime"]!));
        Assert.Empty(Define(old)["contracts"]!.AsObject());
        Assert.Equal("Acme Chain", (string?)Define(old, "Acme Chain")["name"]);

        static JsonNode Define(RollupDeployment deployment, string? title = null) =>
            JsonNode.Parse(ChainDefinition.Of(
                deployment, "http://node:1", new Uri("ws://node:1/ws"), title, TimeSpan.FromMilliseconds(150)))!;
    }
}
