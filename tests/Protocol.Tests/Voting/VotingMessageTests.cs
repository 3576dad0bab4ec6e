using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

public sealed class VotingMessageTests
{
    private const ulong Billion = 1_000_000_000;

    private static readonly SigningContext Context = new(7_001, new Address([.. new byte[Address.Length - 1], 0xc0]));

    private static readonly Signature Signed = Secp256k1.Sign([.. new byte[31], 1], Keccak256.Hash("a vote"u8));

    private readonly SmallRollup _rollup = new();

    [Theory]
    [InlineData(1U, false)]
    [InlineData(1023U, true)]
    [InlineData(1U << 31, true)]
    public void An_offer_that_adopts_more_chunks_than_a_slot_can_have_is_malformed(uint chunks, bool isMalformed)
    {
        TestRollup rollup = new(members: 4);
        CheckpointHeader adopted =
            new(1, default, 1, chunks, default, default, default, default, default, 0, default, 0);
        Proposal offer = Proposal.Of(new ViewId(2, 0), null, [adopted], isLast: true);
        Address proposer = rollup.Committee.ProposerAt(2);
        Signature vote = rollup.Sign(proposer, offer.StatementOf(AttestationKind.Vote, proposer));
        Ballot ballot = new(rollup.Domains.Context, false, offer, vote);

        Validity validity = VotingMessages.Validate(
            ballot, rollup.Domains, rollup.Timetable.Consensus, rollup.Committee, rollup.During(2, 0));
        Assert.Equal(isMalformed, validity is Validity.Rejected);
    }

    [Fact]
    public void A_ballot_that_could_not_be_decoded_is_rejected_in_its_own_process_too()
    {
        TestRollup rollup = new(members: 4);
        Proposal onItself = Proposal.Empty(new ViewId(2, 0), new ViewId(2, 0), default);
        Address proposer = rollup.Committee.ProposerAt(2);
        Signature vote = rollup.Sign(proposer, onItself.StatementOf(AttestationKind.Vote, proposer));
        Ballot ballot = new(rollup.Domains.Context, false, onItself, vote);

        Assert.Null(VotingMessages.Decode(ballot.Encode()));
        Assert.IsType<Validity.Rejected>(VotingMessages.Validate(
            ballot, rollup.Domains, rollup.Timetable.Consensus, rollup.Committee, rollup.During(2, 0)));
    }

    [Theory]
    [InlineData(0, "", "", true)]
    [InlineData(0, "", "3a", false)]
    [InlineData(1, "0a3a", "0a3a3a", true)]
    [InlineData(0, "1a", "1a1x1x2x3a", false)]
    [InlineData(0, "0a", "0a2x", true)]
    public void A_ballot_and_a_certificate_survive_their_encoding(uint index, string from, string to, bool isLast)
    {
        Proposal proposal = _rollup.Propose(
            new ViewId(3, index), from.Length == 0 ? null : new ViewId(index + 2, 0), from, to, isLast);
        SignerSet signers = SignerSet.Of([KeyValuePair.Create(0, Signed), KeyValuePair.Create(3, Signed)]);
        foreach (bool isCommit in (bool[])[false, true])
        {
            Ballot ballot = new(Context, isCommit, proposal, Signed);
            Ballot read = Assert.IsType<Decoded<Ballot>.Ok>(Ballot.Decode(ballot.Encode())).Value;
            Assert.Equal(proposal.Hash, read.Proposal.Hash);
            Assert.Equal(ballot, read with { Proposal = proposal });

            ViewCertificate certificate = new(Context, isCommit, proposal, signers);
            ViewCertificate copy =
                Assert.IsType<Decoded<ViewCertificate>.Ok>(ViewCertificate.Decode(certificate.Encode())).Value;
            Assert.Equal(proposal.Hash, copy.Proposal.Hash);
            Assert.Equal(certificate, copy with { Proposal = proposal });
        }
    }

    [Fact]
    public void A_skip_survives_its_encoding() => Assert.All(Enum.GetValues<SkipKind>(), static kind =>
    {
        Skip skip = new(Context, new SkipRange(new ViewId(5, 2), 9, kind), Signed);
        Assert.Equal(skip, Assert.IsType<Decoded<Skip>.Ok>(Skip.Decode(skip.Encode())).Value);
    });

    [Fact]
    public void A_skip_of_an_unknown_kind_is_refused() => Assert.IsType<Decoded<Skip>.Refused>(
        Skip.Decode(new Skip(Context, new SkipRange(default, 9, SkipKind.StandIn + 1), Signed).Encode()));

    [Fact]
    public void Each_field_of_a_skip_is_signed()
    {
        SkipRange range = new(new ViewId(5, 2), 9, SkipKind.Bonded);
        SkipRange[] ranges =
        [
            range, range with { From = new ViewId(2, 5) }, range with { From = new ViewId(5, 3) },
            range with { To = 10 }, range with { Kind = SkipKind.StandIn }, range with { Kind = SkipKind.Unbonded },
        ];
        Assert.Distinct(ranges.Select(static one => one.MessageOf(Context).Digest));
    }

    [Theory]
    [InlineData("it extends its own view")]
    [InlineData("it has more chunks than its index")]
    [InlineData("it has a chunk of a later slot")]
    [InlineData("it adopts above index 0")]
    [InlineData("it adopts three slots")]
    [InlineData("it goes on without a chunk of its own")]
    [InlineData("its checkpoints are no chain")]
    [InlineData("its slot is the last number")]
    public void A_malformed_proposal_is_refused(string fault)
    {
        ViewId view = new(3, 0);
        Proposal proposal = fault switch
        {
            "it extends its own view" => Proposal.Empty(view, view, Hash256.Zero),
            "it has more chunks than its index" => _rollup.Propose(view, null, "", "3a3a", true),
            "it has a chunk of a later slot" => _rollup.Propose(view, null, "", "4a", true),
            "it adopts above index 0" => _rollup.Propose(new ViewId(3, 1), view, "", "2x3a3a", true),
            "it adopts three slots" => _rollup.Propose(view, null, "", "0x1x2x3a", true),
            "it goes on without a chunk of its own" => _rollup.Propose(view, null, "", "2x", false),
            "its checkpoints are no chain" => Proposal.Of(view, null, [.. Headers("2x"), .. Headers("3a")], true),
            _ => Proposal.Empty(new ViewId(ulong.MaxValue, 0), null, Hash256.Zero),
        };

        Assert.IsType<Decoded<Ballot>.Refused>(Ballot.Decode(new Ballot(Context, false, proposal, Signed).Encode()));

        ImmutableArray<CheckpointHeader> Headers(string chain) =>
            _rollup.Propose(view, null, "", chain, true).Checkpoints;
    }

    [Fact]
    public void A_message_that_is_cut_short_is_refused()
    {
        Proposal proposal = _rollup.Propose(new ViewId(1, 0), null, "", "0x1a", true);
        byte[] ballot = new Ballot(Context, false, proposal, Signed).Encode();
        byte[] skip = new Skip(Context, new SkipRange(default, 1, SkipKind.Bonded), Signed).Encode();
        Assert.All(
            Enumerable.Range(0, ballot.Length),
            length => Assert.IsType<Decoded<Ballot>.Refused>(Ballot.Decode(ballot.AsSpan(0, length))));
        Assert.All(
            Enumerable.Range(0, skip.Length),
            length => Assert.IsType<Decoded<Skip>.Refused>(Skip.Decode(skip.AsSpan(0, length))));
    }

    [Fact]
    public void A_skip_range_of_a_billion_slots_costs_nothing()
    {
        Committee committee = _rollup.Committee;
        SkipRange range = new(default, Billion, SkipKind.Bonded);
        long before = GC.GetAllocatedBytesForCurrentThread();

        SkipBook book = committee.Members.Aggregate(SkipBook.Empty, (known, member) => known.With(member, range));
        VotingDecision decision = _rollup.Decide(
            VotingState.New, _rollup.Start with { Skips = book, Building = 3, OverdueBefore = 3 });

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
        Assert.InRange(new Skip(Context, range, Signed).Encode().Length, 0, 128);
        Assert.True(book.AreSkipped(committee, new ViewId(7, 1), Billion));
        Assert.False(book.AreSkipped(committee, new ViewId(7, 1), Billion + 1));
        Assert.Equal(range with { To = 2 }, decision.Skip);
    }
}
