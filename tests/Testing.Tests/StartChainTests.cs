using Cloud.Harness;

namespace Cloud.Testing.Tests;

/// <summary>The development chain, as <c>startChain()</c> starts it and viem's test client uses it.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class StartChainTests
{
    [Fact]
    public async Task The_chain_cheats_and_both_implementations_prove_it()
    {
        Dictionary<string, string> variables =
            new() { ["PROGRAM"] = Checkout.PathOf("artifacts/bin/Host/release/preconf-cloud.dll") };
        string[] arguments = ["--import", "tsx", "--test", "--test-reporter=spec", "tests/chain/dev.test.ts"];

        (int code, string output, string errors) = await new Launch("node", arguments)
        {
            Folder = Checkout.PathOf("clients/verify"),
        }.With(variables).RunAsync(TestContext.Current.CancellationToken);

        Assert.True(code == 0, output + errors);
    }
}
