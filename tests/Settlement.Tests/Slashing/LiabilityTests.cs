using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Slashing;

/// <summary>A committee of seven, whose quorum is five. Member i has a stake of 1,000 times (i + 1).</summary>
public sealed class LiabilityTests
{
    private static readonly Penalties Tenth = new(Equivocation: 1000, Withholding: 0, Reward: 0);
    private static readonly Bytes FirstFive = new byte[] { 0b0011111 };

    private static readonly Committee Seven = ((CommitteeResult.Formed)Committee.Of(
        0, [.. Enumerable.Range(0, 7).Select(i => Anvil.AddressOf(TestRollup.Key($"member {i}")))], default)).Committee;

    [Theory]
    [InlineData(0b0011111, 100 + 200 + 300)]
    [InlineData(0b1111100, 300 + 400 + 500)]
    [InlineData(0b1111111, 100 + 200 + 300 + 400 + 500)]
    public void A_lock_is_backed_by_the_poorest_signers_that_a_second_quorum_must_include(byte signers, ulong wei) =>
        Assert.Equal(wei, Least(Liability.OfLock(1, Seven, new[] { signers }), Tenth));

    [Fact]
    public void A_flashblock_is_backed_by_the_penalty_of_its_producer() =>
        Assert.Equal(700UL, Least(Liability.OfFlashblock(1, Seven.Members[6]), Tenth));

    [Fact]
    public void A_producer_that_also_attests_pays_twice_but_no_more_than_its_stake()
    {
        Liability liability = Liability.OfCertificate(1, Seven.Members[0], Seven, FirstFive);
        Assert.Equal(100UL + 100 + 200 + 300, Least(liability, Tenth));
        Assert.Equal(800UL + 200 + 1600 + 2400, Least(liability, Tenth with { Equivocation = 8000 }));
    }

    [Fact]
    public void Before_version_3_the_penalty_is_a_share_of_the_deposit_up_to_what_is_left() => Assert.Equal(
        1000UL + 1500 + 1500, Least(Liability.OfLock(1, Seven, FirstFive), Tenth with { Deposit = 15_000UL }));

    [Fact]
    public void A_fault_that_is_paid_for_backs_nothing_more()
    {
        ContractFault paid = new((byte)MessageKind.CheckpointAttestation, 1);
        UInt256? least = Liability.OfLock(1, Seven, FirstFive)
            .Least(Tenth, StakeOf, (member, fault) => member == Seven.Members[4] && fault == paid);
        Assert.Equal((UInt256)(100UL + 200), least);
    }

    [Fact]
    public void No_sum_is_given_while_a_stake_is_unknown() => Assert.Null(Liability.OfLock(1, Seven, FirstFive)
        .Least(Tenth, member => member == Seven.Members[4] ? null : StakeOf(member), static (_, _) => false));

    private static UInt256? StakeOf(Address member) => (UInt256)(1000UL * (ulong)(Seven.IndexOf(member) + 1));

    private static ulong Least(Liability liability, Penalties penalties) =>
        (ulong)liability.Least(penalties, StakeOf, static (_, _) => false)!.Value;
}
