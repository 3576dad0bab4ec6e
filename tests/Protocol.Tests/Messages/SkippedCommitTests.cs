using Cloud.Protocol.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using static Cloud.Protocol.Tests.Messages.Signers;

namespace Cloud.Protocol.Tests.Messages;

/// <summary>A member skips from view 2 of slot 5 to the end of slot 7.</summary>
public sealed class SkippedCommitTests
{
    [Theory]
    [InlineData(4UL, 9U, false)]
    [InlineData(5UL, 1U, false)]
    [InlineData(5UL, 2U, true)]
    [InlineData(6UL, 0U, true)]
    [InlineData(7UL, 9U, true)]
    [InlineData(8UL, 0U, false)]
    public void Only_its_commit_of_a_view_in_that_range_is_an_offence(ulong slot, uint index, bool isOffence)
    {
        Evidence evidence = Of(slot, index, OtherMember);
        Assert.Equal(
            isOffence
                ? new EvidenceVerdict.Proven(Offence.SkippedCommit, OtherMember)
                : (EvidenceVerdict)new EvidenceVerdict.NotProven("The skip does not cover the view."),
            evidence.Verify(Domains));
        byte[] encoded = evidence.Encode();
        Assert.Equal(evidence, Assert.IsType<Decoded<Evidence>.Ok>(Evidence.Decode(encoded)).Value);
        Assert.IsType<Decoded<Evidence>.Refused>(Evidence.Decode(encoded.AsSpan(..^1)));
    }

    [Fact]
    public void A_stand_in_a_vote_and_the_commit_of_another_key_prove_nothing() => Assert.All(
        [Of(6, 0, OtherMember, isStandIn: true), Of(6, 0, OtherMember, AttestationKind.Vote), Of(6, 0, Proposer)],
        static evidence => Assert.IsType<EvidenceVerdict.NotProven>(evidence.Verify(Domains)));

    [Fact]
    public void One_skip_is_one_offence_however_many_commits_it_covers()
    {
        FaultRegister register = new(Domains);
        Assert.IsType<FaultOutcome.Recorded>(register.Add(Of(6, 0, OtherMember)));
        Assert.IsType<FaultOutcome.Duplicate>(register.Add(Of(6, 1, OtherMember)));
    }

    private static Evidence.SkippedCommit Of(
        ulong slot, uint index, Address by, AttestationKind kind = AttestationKind.Commit, bool isStandIn = false)
    {
        SkipKind worth = isStandIn ? SkipKind.StandIn : SkipKind.Bonded;
        Hash256 skip = new SkipRange(new ViewId(5, 2), 7, worth).MessageOf(Context).Digest;
        Statement commit = new(Duty.ChunkAttestation(slot, Proposer, index, kind), Seed);
        return new(Context, slot, index, Proposer, Seed, Sign(by, commit), new(5, 2, 7, Sign(OtherMember, skip)));
    }
}
