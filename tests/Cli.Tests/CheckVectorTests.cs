using System.Text.Json;
using Cloud.Bridge.Tokens;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Contracts;
using Cloud.Settlement.Rollups;

namespace Cloud.Cli.Tests;

/// <summary>The bridge page passes the same vectors.</summary>
public sealed class CheckVectorTests
{
    private static readonly JsonElement Vectors =
        JsonElement.Parse(File.ReadAllText(Checkout.PathOf("tests/vectors/bridge/checks.json")));

    [Fact]
    public void No_amount_has_another_value_in_a_command_than_on_the_bridge_page() =>
        Assert.All(Vectors.GetProperty("amounts").EnumerateArray(), one =>
        {
            string text = one.GetProperty("text").GetString()!;
            int decimals = one.GetProperty("decimals").GetInt32();
            string? units = one.TryGetProperty("isPageOnly", out _) ? null : one.GetProperty("units").GetString();
            Assert.Equal(units, TokenAmount.IsNumber(text) ? TokenAmount.ToUnits(text, decimals)?.ToString() : null);
            if (decimals == EtherAmount.Decimals)
            {
                Assert.Equal(units, EtherAmount.TryParse(text, out UInt256 wei) ? wei.ToString() : null);
            }
        });

    [Fact]
    public void The_commands_accept_the_spellings_of_an_address_that_the_pages_accept() =>
        Assert.All(Vectors.GetProperty("addresses").EnumerateArray(), one => Assert.Equal(
            one.GetProperty("isValid").GetBoolean(),
            TypedAddress.Read(one.GetProperty("text").GetString()!, out _) is null));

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

        Assert.All(Vectors.GetProperty("receivers").EnumerateArray(), one =>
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
