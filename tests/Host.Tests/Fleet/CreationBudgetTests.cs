using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Fleet;
using Cloud.L1.Client;

namespace Cloud.Host.Tests.Fleet;

public sealed class CreationBudgetTests
{
    private const ulong Gas = 30_000_000;
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1_000_000_000, 0)]
    [InlineData(1_000_000_000, 7)]
    [InlineData(80_000_000_000, 3)]
    [InlineData(1_000_000_000, 1_000_000)]
    public void Stakes_keys_and_gas_at_the_ceiling_fit_the_budget(ulong price, ulong spareEther)
    {
        DeploymentQuote quote = new(L1Fork.Osaka, price, [new("all", Gas, Ether * 4UL)]);
        UInt256 least = CreationBudget.Least(quote);
        UInt256 limit = least + (Ether * spareEther);

        CreationBudget budget = CreationBudget.Divide(limit, quote, Ether * 10UL)!;

        Assert.True(quote.Value + (budget.KeyFunds * 3UL) + (budget.FeeCap * (Gas * 3 / 2)) <= limit);
        Assert.True(budget.Needed <= limit);
        Assert.True(budget.FeeCap >= price * 4);
        Assert.True(budget.KeyFunds >= Ether / 25UL && budget.KeyFunds <= Ether * 10UL);
        Assert.Null(CreationBudget.Divide(least - 1UL, quote, Ether * 10UL));
    }
}
