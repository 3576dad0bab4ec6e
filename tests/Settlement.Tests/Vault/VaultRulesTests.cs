using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.Settlement.Vault;

namespace Cloud.Settlement.Tests.Vault;

/// <summary>Amounts are in thousandths of an ETH. The one key has a target of 1 ETH.</summary>
public sealed class VaultRulesTests
{
    private const ulong Milli = 1_000_000_000_000_000;
    private const ulong Now = 1_000_000;

    [Theory]
    [InlineData(9, 0, 1, false)]
    [InlineData(44, 1000, 1, false)]
    [InlineData(45, 1000, 1, true)]
    [InlineData(45, 1000, 2, false)]
    [InlineData(10, 499, 1, true)]
    [InlineData(10, 499, 4, false)]
    public void A_withdrawal_must_move_50_times_its_gas_or_3_times_for_a_low_key(
        uint vault, uint key, uint gwei, bool isDue) =>
        Assert.Equal(isDue, Due(Rules(vault, key, gwei: gwei)).Any());

    [Fact]
    public void Withdrawals_are_a_day_apart_unless_a_key_needs_money_that_is_not_on_its_way()
    {
        Assert.Empty(Due(After(Rules(5000, 1000), 23)));
        Assert.IsType<VaultStep.Withdraw>(Assert.Single(Due(After(Rules(5000, 1000), 24))));
        Assert.Empty(Due(After(Rules(5000, 100), 0)));
        Assert.IsType<VaultStep.Withdraw>(Assert.Single(Due(After(Rules(5000, 100), 1))));
        Assert.Empty(Due(After(With(Rules(5000, 100), 900, new WithdrawalStage.Waiting()), 1)));

        static VaultRules After(VaultRules rules, ulong hours) =>
            rules with { Vault = rules.Vault with { NextAt = Now + 3600 - (hours * 3600) } };
    }

    [Fact]
    public void A_small_withdrawal_of_a_stranger_waits_for_cheap_gas()
    {
        Assert.Empty(Due(With(Rules(0, 1000, gwei: 6), 10, new WithdrawalStage.Provable(0))));
        Assert.IsType<VaultStep.Prove>(Assert.Single(Due(With(Rules(0, 1000), 10, new WithdrawalStage.Provable(0)))));
        Assert.IsType<VaultStep.Deliver>(Assert.Single(Due(With(Rules(0, 1000), 10, new WithdrawalStage.Payable()))));
    }

    [Theory]
    [InlineData(900, 23, false)]
    [InlineData(900, 24, true)]
    [InlineData(995, 24, false)]
    [InlineData(100, 0, false)]
    [InlineData(100, 1, true)]
    public void A_distribution_is_daily_or_hourly_for_a_low_key(uint key, uint hoursAgo, bool isDue) =>
        Assert.Equal(isDue, Due(Rules(0, key, treasury: 200) with { DistributedAt = Now - (hoursAgo * 3600) }).Any());

    private static IEnumerable<VaultStep> Due(VaultRules rules) => rules.Possible().Where(rules.IsDue);

    private static VaultRules With(VaultRules rules, ulong value, WithdrawalStage stage) => rules with
    {
        Vault = rules.Vault with
        {
            Open = [new(0, new(default, default, default, value * Milli, 0UL, default), stage)],
        },
    };

    private static VaultRules Rules(ulong vault, ulong key, ulong treasury = 0, ulong gwei = 1)
    {
        TreasuryPayee payee = TreasuryPayee.Of(default, 1000 * Milli);
        UInt256 lack = (1000 - key) * Milli;
        TreasuryState.Key state = new(payee, key * Milli, UInt256.Min(lack, payee.DailyLimit));
        return new VaultRules(
            new VaultState(vault * Milli, 0, []),
            new TreasuryState(default, default, FeeTerms.Default, treasury * Milli, lack + payee.DailyLimit, [state]),
            new L1Block(1, default, default, Now, gwei * 1_000_000_000, 0, 0, 0) { Fork = L1Fork.Osaka });
    }
}
