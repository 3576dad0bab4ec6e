using System.Text.Json;
using Cloud.Cli.Tests;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Two operators have two of the four seats each, with their keys in a remote signer.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RollbackCommandTests(Anvil anvil)
{
    private static readonly Dictionary<string, string?> Payer =
        new() { ["PRECONF_L1_KEY"] = Hex.Encode(TestRollup.Key("prover 4")) };

    [Fact]
    public async Task The_chain_goes_back_once_provers_object_and_enough_operators_have_voted()
    {
        using ProvingScene scene = await ProvingScene.StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.PostAsync(scene.Build(1));
        await scene.Rollup.GoToSlotAsync(3);
        string[] command = ["rollback", "--l1", $"{anvil.Address}", "--data", scene.SaveDeployment()];
        await CloudProcess.RefusedAsync("the provers object to no checkpoint", "nothing was sent", Payer, command);

        await TestProvers.Of(scene.Rollup).ObjectAsync(scene.Rollup, 2, 0, 1);
        ulong before = (await anvil.HeadAsync()).Number;
        JsonElement plan = await CloudProcess.JsonAsync(Payer, [.. command, "--dry-run"]);
        Assert.Equal((2, 3), (plan.GetProperty("from").GetInt32(), plan.GetProperty("missingVotes").GetInt32()));
        Assert.Equal(before, (await anvil.HeadAsync()).Number);

        Assert.Equal((1, 2UL), await VoteAsync(0, "1 more vote"));
        Assert.Equal((0, 1UL), await VoteAsync(2, "the chain is back at checkpoint 1"));

        async Task<(int Code, ulong Tip)> VoteAsync(int firstSeat, string expected)
        {
            await using SignerServer signer =
                await SignerServer.StartAsync([.. scene.Rollup.ValidatorKeys.Skip(firstSeat).Take(2)]);
            (int code, string output, string errors) =
                await CloudProcess.RunAsync(Payer, [.. command, "--signer", signer.Address]);
            Assert.True(output.Contains(expected, StringComparison.Ordinal), output + errors);
            return (code, (await scene.Rollup.TipsAsync()).PendingNumber);
        }
    }
}
