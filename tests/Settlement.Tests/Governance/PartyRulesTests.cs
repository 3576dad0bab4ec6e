using Cloud.Deployment.Governance;
using Cloud.Deployment.Upgrades;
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

        Assert.Empty(RisksOf(At(9), named));
        string risk = Assert.Single(RisksOf(isSwapped ? At(8) : At(7), standby));
        Assert.Contains("no standby", risk, StringComparison.Ordinal);

        string[] RisksOf(Address at, ProverSet next) =>
            PartyRules.Check(new GovernedChange.SetVerifier(at, next), state, details, isPublic: true).Risks;
    }

    [Fact]
    public void On_a_public_L1_a_change_that_opens_a_point_of_the_gate_is_refused()
    {
        GovernanceState state = new() { Calls = null!, Owner = At(7) };
        GovernanceDetails details = new(null!, At(8), ProverSet.Of([At(1), At(2)], 1, [At(3), At(4)], 1), [], true)
        {
            StandbyProvers = ProverSet.Of([At(5)], 1, [At(6)], 1),
        };
        (GovernedChange, string)[] changes =
        [
            (new GovernedChange.SetVerifier(At(9), new([At(1), At(2)], 1)), "preconf-prover"),
            (new GovernedChange.SetStandby(default), "no standby"),
            (new GovernedChange.SetOwner(default), "neither an owner nor a council"),
        ];
        foreach ((GovernedChange change, string fault) in changes)
        {
            Assert.Contains(fault, PartyRules.Check(change, state, details, true).Fault, StringComparison.Ordinal);
            Assert.Null(PartyRules.Check(change, state, details, isPublic: false).Fault);
        }
    }

    [Fact]
    public void A_chain_in_trouble_may_give_up_its_spares_but_not_its_second_provers()
    {
        GovernanceState state = new() { Calls = null!, Owner = At(7), IsTakenOver = true };
        GovernanceDetails details = new(null!, At(8), ProverSet.Of([At(1), At(2)], 1, [At(3), At(4)], 1), [], true);
        Assert.Null(FaultOf(ProverSet.Of([At(1)], 1, [At(3)], 1)));
        Assert.Contains("preconf-prover", FaultOf(new([At(1)], 1)), StringComparison.Ordinal);

        string? FaultOf(ProverSet next) =>
            PartyRules.Check(new GovernedChange.SetVerifier(At(9), next), state, details, isPublic: true).Fault;
    }

    [Fact]
    public void The_standby_does_not_become_the_provers_while_it_has_a_veto_to_decide()
    {
        ProverSet standby = ProverSet.Of([At(5)], 1, [At(6)], 1);
        GovernanceState state = new() { Calls = null!, Standby = At(7), CouncilMayAct = true };
        GovernanceDetails details = new(null!, At(8), ProverSet.Of([At(1)], 1, [At(3)], 1), [(At(1), 1, 0)], false)
        {
            StandbyProvers = standby,
        };
        string? fault = PartyRules.Check(new GovernedChange.SetVerifier(At(7), standby), state, details, true).Fault;
        Assert.Contains("no standby to decide", fault, StringComparison.Ordinal);
    }

    private static Address At(int number) => Anvil.AddressOf(TestRollup.Key($"party {number}"));
}
