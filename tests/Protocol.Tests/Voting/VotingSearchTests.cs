namespace Cloud.Protocol.Tests.Voting;

/// <summary>tests/model/weaken.sh shows that these searches find each weakened rule.</summary>
[Trait("Category", "Slow")]
public sealed class VotingSearchTests
{
    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 1)]
    [InlineData(1, 3)]
    public void One_faulty_member_of_four_can_neither_fork_nor_halt_the_chain(int slots, int chunks) =>
        AssertSound(new CommitteeSearch(slots, chunks).Run());

    [Fact]
    public void A_restored_key_neither_forks_nor_halts_the_chain() =>
        AssertSound(new CommitteeSearch(2, 1, faulty: 0, restored: 1).Run());

    [Fact]
    public void An_honest_member_signs_nothing_slashable_even_if_all_others_are_faulty() =>
        AssertSound(MemberSearch.Run());

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1)]
    public void Two_faulty_or_restored_keys_of_four_can_fork_the_chain(int faulty, int restored) =>
        Assert.Equal(Finding.Harm.Fork, new CommitteeSearch(2, 1, faulty, restored, heals: false).Run()?.Kind);

    private static void AssertSound(Finding? finding) => Assert.True(finding is null, finding?.ToString());
}
