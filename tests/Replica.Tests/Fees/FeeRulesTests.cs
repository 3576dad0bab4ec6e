using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Replica.Tests.Node;

namespace Cloud.Replica.Tests.Fees;

public sealed class FeeRulesTests
{
    private const ulong GasLimit = 60_000_000;

    private static readonly FeeRules Rules = FeeRules.ForNewRollup(1_000_000);

    [Theory]
    [InlineData(16_000, 0, 0, 15_000)]
    [InlineData(16_000, 0, 15_500, 15_500)]
    [InlineData(16_000, 0, 16_000, 16_000)]
    [InlineData(16_000, 0, 1_000_000, 17_000)]
    [InlineData(16_000, GasLimit / 2, 0, 16_000)]
    [InlineData(16_000, GasLimit * 3 / 4, 16_200, 16_500)]
    [InlineData(16_000, GasLimit * 3 / 4, 16_700, 16_700)]
    [InlineData(16_000, GasLimit, 1_000_000, 17_000)]
    [InlineData(1_010, 0, 0, 1_000)]
    [InlineData(ulong.MaxValue - 1, GasLimit, ulong.MaxValue, ulong.MaxValue)]
    public void The_base_fee_follows_the_larger_of_gas_and_target_by_at_most_a_sixteenth(
        ulong baseFee, ulong gasUsed, ulong target, ulong next) =>
        Assert.Equal((UInt256)next, Rules.BaseFeeAfter(Header(baseFee, gasUsed, FeeTarget.Encode(target))));

    [Fact]
    public void A_tiny_base_fee_rises_by_one_wei() => Assert.Equal(
        (UInt256)4UL, (Rules with { MinBaseFee = 0 }).BaseFeeAfter(Header(3, 0, FeeTarget.Encode(100))));

    [Fact]
    public void Three_full_rises_stay_below_the_cap_that_viem_signs()
    {
        UInt256 fee = 1_000_000_000;
        for (int i = 0; i < 3; i++)
        {
            fee = Rules.BaseFeeAfter(Header(fee, GasLimit, FeeTarget.Encode(ulong.MaxValue)));
        }

        Assert.InRange((ulong)fee, 1_199_000_000UL, 1_200_000_000UL);
    }

    [Fact]
    public void A_simulated_parent_with_any_values_gives_a_base_fee() => Assert.Equal(
        (UInt256)ulong.MaxValue, Rules.BaseFeeAfter(Header(UInt256.MaxValue, ulong.MaxValue) with { GasLimit = 0 }));

    [Theory]
    [InlineData("0x", true)]
    [InlineData("0x010000000000000000", true)]
    [InlineData("0x01ffffffffffffffff", true)]
    [InlineData("0x01", false)]
    [InlineData("0x02ffffffffffffffff", false)]
    [InlineData("0x01ffffffffffffffffff", false)]
    [InlineData("0x01ffffffffffffffffffffffffffffffffffffff", false)]
    public void ExtraData_is_empty_or_one_target_and_older_rollups_allow_only_the_first(string hex, bool isAllowed)
    {
        Bytes extraData = Bytes.FromHex(hex);

        Assert.Equal(isAllowed, Rules.Allows(extraData));
        Assert.Equal(extraData.IsEmpty, FeeRules.Default.Allows(extraData));
    }

    [Fact]
    public void The_rollups_address_in_block_0_is_no_target() => Assert.Equal(
        (UInt256)15_000UL, Rules.BaseFeeAfter(Header(16_000, 0, Bytes.FromHex($"0x01{new string('f', 38)}"))));

    [Fact]
    public void A_genesis_file_without_the_new_keys_keeps_its_rule()
    {
        string file = GenesisFile.Write(new NodeRollup().Genesis);
        FeeRules old = Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(file)).Genesis.Fees;

        Assert.DoesNotContain("target", file, StringComparison.Ordinal);
        Assert.DoesNotContain("vault", file, StringComparison.Ordinal);
        Assert.Null(old.Vault);
        Assert.Equal((UInt256)49_000UL, old.BaseFeeAfter(Header(50_000, 0, FeeTarget.Encode(1_000_000))));
        Assert.Equal((UInt256)53_000UL, (old with { Elasticity = 4 }).BaseFeeAfter(Header(50_000, GasLimit)));
    }

    [Fact]
    public void A_genesis_file_holds_target_and_vault_and_names_a_wrong_value()
    {
        string file = GenesisFile.Write(new NodeRollup().Genesis with { Fees = Rules });

        Assert.Equal(Rules, Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(file)).Genesis.Fees);
        Assert.Contains("fees.target", FaultWith("\"target\": true", "\"target\": 1"), StringComparison.Ordinal);
        Assert.Contains("fees.vault", FaultWith($"{FeeRules.VaultAddress}", "0x19"), StringComparison.Ordinal);
        Assert.Contains("2^64", FaultWith("\"1000000\"", "\"18446744073709551616\""), StringComparison.Ordinal);

        string FaultWith(string right, string wrong) => Assert.Single(Assert.IsType<GenesisReading.Refused>(
            GenesisFile.Parse(file.Replace(right, wrong, StringComparison.Ordinal))).Faults);
    }

    private static BlockHeader Header(UInt256 baseFee, ulong gasUsed, Bytes extraData = default) =>
        new() { BaseFeePerGas = baseFee, GasUsed = gasUsed, GasLimit = GasLimit, ExtraData = extraData };
}
