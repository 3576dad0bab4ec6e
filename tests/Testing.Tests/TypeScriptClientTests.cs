using Cloud.Harness;
using Cloud.Tests;

namespace Cloud.Testing.Tests;

/// <summary>The actions and the transport for viem, on a whole chain.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class TypeScriptClientTests
{
    [Fact]
    public async Task The_client_follows_and_verifies_payments_and_refuses_a_gateway_that_lies()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.ShortPlan with { EpochSlots = 4 }, Accounts = 1 }, cancel);
        Dictionary<string, string> variables = new()
        {
            ["PRECONF_URL"] = $"{cloud.Address}".TrimEnd('/'),
            ["PRECONF_L1"] = $"{cloud.L1!.Address}",
            ["ROLLUP"] = $"{cloud.Deployment.Genesis.Rollup}",
            ["KEY"] = cloud.Accounts[0].PrivateKey,
        };
        string[] arguments = ["--import", "tsx", "--test", "--test-reporter=spec", "tests/chain/client.test.ts"];

        (int code, string output, string errors) = await new Launch("node", arguments)
        {
            Folder = Checkout.PathOf("clients/verify"),
        }.With(variables).RunAsync(cancel);

        Assert.True(code == 0, output + errors);
    }
}
