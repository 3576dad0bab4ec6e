using Cloud.Deployment.Upgrades;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Governance;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Governance;

public sealed class PartyRulesTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_take_overs_new_provers_are_held_against_the_standby_that_stays(bool isSwapped)
    {
        ProverSet named = ProverSet.Of([At(1)], 1, [At(2), At(3)], 1);
        ProverSet standby = ProverSet.Of([At(4)], 1, [At(5), At(6)], 1);
        GovernanceState state = new() { Calls = null!, Standby = At(7), IsTakenOver = true, IsSwapped = isSwapped };
        GovernanceDetails details = new(null!, At(8), isSwapped ? standby : named, [], UsersCanLeave: true)
        {
            StandbyProvers = isSwapped ? named : standby,
        };

        Assert.Empty(RisksOf(named));
        Assert.Contains("the standby shares", Assert.Single(RisksOf(standby)), StringComparison.Ordinal);

        string[] RisksOf(ProverSet next) =>
            PartyRules.Check(new GovernedChange.SetVerifier(At(9), next), state, details).Risks;
    }

    private static Address At(int number) => Anvil.AddressOf(TestRollup.Key($"party {number}"));
}
