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

        await RunAsync("client", variables);
    }

    [Fact]
    public Task The_chain_for_tests_cheats_and_both_implementations_prove_it() => RunAsync(
        "dev", new() { ["PROGRAM"] = Checkout.PathOf("artifacts/bin/Host/release/preconf-cloud.dll") });

    private static async Task RunAsync(string name, Dictionary<string, string> variables)
    {
        string[] arguments = ["--import", "tsx", "--test", "--test-reporter=spec", $"tests/chain/{name}.test.ts"];
        (int code, string output, string errors) = await new Launch("node", arguments)
        {
            Folder = Checkout.PathOf("clients/verify"),
        }.With(variables).RunAsync(TestContext.Current.CancellationToken);

        Assert.True(code == 0, output + errors);
    }
}
