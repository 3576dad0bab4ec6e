using System.Text.Json;
using Cloud.Bridge.Tokens;
using Cloud.Cli.Funds;
using Cloud.Harness;
using Cloud.L1.Contracts;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Rollups;

namespace Cloud.Cli.Tests;

/// <summary>The bridge page passes the same vectors.</summary>
public sealed class ReceiverVectorTests
{
    [Fact]
    public void The_commands_accept_the_receivers_that_the_bridge_page_accepts()
    {
        DeployedRollup deployed = new(default, new RollupClock(0, 12, 4, 2, 2, 2), default, [], 0);
        RollupOnL1 rollup = new(null!, 1, Of('1'), deployed, Of('2'));
        BridgedPair pair = new(Of('3'), Of('4'), "", "", 0);
        Dictionary<string, Address> contracts = new()
        {
            ["rollup"] = rollup.Address,
            ["portal"] = rollup.Portal!.Value,
            ["onL1"] = pair.OnL1,
            ["onL2"] = pair.OnL2,
            ["bridge"] = rollup.Bridge.OnL1,
            ["bridgeOnL2"] = rollup.Bridge.OnL2,
        };
        JsonElement file = JsonElement.Parse(File.ReadAllText(Checkout.PathOf("tests/vectors/bridge/receivers.json")));

        Assert.All(file.GetProperty("cases").EnumerateArray(), one =>
        {
            Address to = one.TryGetProperty("to", out JsonElement named)
                ? Address.Parse(named.GetString()!)
                : contracts[one.GetProperty("name").GetString()!];
            Assert.Equal(one.GetProperty("tokens").GetBoolean(), Receivers.CheckTakesTokens(rollup, pair, to) is null);
            Assert.Equal(
                one.GetProperty("etherWithdrawal").GetBoolean(), Receivers.CheckTakesWithdrawal(rollup, to) is null);
        });

        static Address Of(char digit) => Address.Parse(new string(digit, 40));
    }
}
