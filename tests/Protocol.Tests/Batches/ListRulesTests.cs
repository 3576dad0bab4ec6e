using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Tests.Support;

namespace Cloud.Protocol.Tests.Batches;

public sealed class ListRulesTests
{
    private readonly TestBatches _batches = new();

    private ListRules Rules => _batches.Validator.Lists;

    private Address Proposer => _batches.Rollup.Committee.ProposerAt(3);

    [Fact]
    public void A_list_is_valid_by_its_certificates_alone_also_after_its_encoding()
    {
        BatchList first = List(0, null, Stored(0), Stored(1), Stored(0, producer: 1));
        BatchCertificate accepted = Decode<BatchCertificate>(_batches.Certify(first.Batch).Encode());
        BatchList second = BatchList.Of(Decode<Batch>(List(1, accepted, Stored(2)).Batch.Encode()))!;
        Assert.Equal([null, null], new[] { first, second }.Select(FaultOf));
        Assert.Equal((0u, 1u), (first.Terms.Height, second.Terms.Height));
        BatchProposal proposal = Decode<BatchProposal>(_batches.Propose(second.Batch).Encode());
        Assert.Null(_batches.Validator.Validate(proposal, _batches.Rollup.Committee, _batches.Now));
    }

    [Fact]
    public void A_certificate_one_short_of_a_quorum_is_rejected_as_an_item_and_as_the_parent()
    {
        Assert.Equal(BatchFault.CertificateUnderweight, FaultOf(List(0, null, OneShort(Stored(0)))));
        BatchCertificate parent = _batches.Certify(List(0, null, Stored(0)).Batch);
        Assert.Equal(BatchFault.CertificateUnderweight, FaultOf(List(1, OneShort(parent))));

        static BatchCertificate OneShort(BatchCertificate whole) =>
            whole with { Bitmap = new byte[] { 0b11 }, Signatures = whole.Signatures.Span[..130].ToArray() };
    }

    [Fact]
    public void A_batch_expires_by_the_time_of_the_list()
    {
        long lifetime = (long)_batches.Rules.Lifetime.TotalMilliseconds;
        BatchCertificate brief = _batches.Certify(_batches.Make(laterMs: 250 - lifetime));
        Assert.Equal(
            [null, BatchFault.ListHasExpired], new uint[] { 4, 5 }.Select(at => FaultOf(List(at, null, brief))));
    }

    [Fact]
    public void A_list_cannot_take_a_batch_of_a_later_time() =>
        Assert.Equal(
            [null, BatchFault.Misaligned], new uint[] { 2, 3 }.Select(at => FaultOf(List(0, null, Stored(at)))));

    [Fact]
    public void A_batch_that_the_list_or_any_ancestor_has_is_rejected_also_in_a_later_slot()
    {
        BatchCertificate first = _batches.Certify(List(0, null, Stored(1)).Batch);
        BatchCertificate second = _batches.Certify(List(1, first, Stored(0, producer: 1)).Batch);
        BatchList[] lists =
        [
            List(0, null, Stored(1), Stored(1)),
            List(1, first, Stored(1)),
            List(2, second, Stored(1)),
            List(2, second, Stored(0)),
            Rules.Make(new BatchRound(4, 0), Proposer, second, [Stored(1)]),
        ];
        Assert.All(lists, list => Assert.Equal(BatchFault.ListRepeats, FaultOf(list)));
        Assert.Equal(0u, lists[^1].Terms.Height);
    }

    [Fact]
    public void A_header_that_hides_a_listed_batch_from_its_successors_is_rejected()
    {
        Batch honest = List(0, null, Stored(0)).Batch;
        Batch forged = new(
            honest.Context, honest.Header.Round, Proposer, honest.Header.Expiry, honest.Transactions, [],
            honest.Header.Listing! with { Frontier = [] });
        Assert.Equal(BatchFault.ReferenceMismatch, FaultOf(BatchList.Of(forged)!));
    }

    [Fact]
    public void The_frontier_forgets_a_producer_whose_batches_have_all_expired()
    {
        BatchCertificate parent = _batches.Certify(List(0, null, Stored(0)).Batch);
        BatchRound late = new(300, 0);
        Assert.Empty(Rules.Make(late, Proposer, parent, []).Terms.Frontier);
        Assert.Equal(
            [true, false], new[] { new BatchRound(4, 0), late }.Select(at => Rules.Matters(parent.Header, at)));
    }

    [Fact]
    public void Only_the_proposer_lists_and_not_ahead_of_time()
    {
        Address other = _batches.Members.First(member => member != Proposer);
        BatchList[] lists =
            [Rules.Make(new BatchRound(3, 0), other, null, []), List(9, null), List(uint.MaxValue, null)];
        Assert.Equal(
            [BatchFault.NotTheProposer, BatchFault.TooFarAhead, BatchFault.Misaligned],
            lists.Select(list => Rules.Validate(list.Header, _batches.Rollup.Committee, _batches.Now)?.Fault));
    }

    [Theory]
    [InlineData(20_999UL)]
    [InlineData(21_001UL)]
    public void A_batch_whose_declared_gas_is_false_is_refused(ulong gas)
    {
        BatchHeader its = _batches.Make().Header;
        Batch batch =
            new(_batches.Rollup.Context, its.Round, its.Producer, its.Expiry, [_batches.Transfer(0)], [], gas);
        Assert.Equal(
            new BatchRefusal(BatchFault.Misdeclared, $"it declares {gas} gas in 1 transactions, and has 21000 in 1"),
            _batches.Validator.Validate(batch, batch.Header));
    }

    [Fact]
    public void Terms_can_be_left_out_of_a_certificate_and_cannot_be_changed()
    {
        BatchCertificate whole = Stored(0);
        BatchCertificate bare =
            Decode<BatchCertificate>((whole with { Header = whole.Header.WithoutTerms() }).Encode());
        Assert.Equal((whole.Header.Hash, null), (bare.Header.Hash, bare.Header.Terms));
        Assert.Equal(BatchFault.Malformed, FaultOf(List(0, null, bare)));
        byte[] changed = whole.Encode();
        changed[^1]++;
        Assert.IsNotType<Decoded<BatchCertificate>.Ok>(BatchCertificate.Decode(changed));
    }

    [Fact]
    public void Ordered_is_proven_offline_for_the_transactions_of_listed_batches_only()
    {
        (Batch batch, Batch other) = (_batches.Make(), _batches.Make(round: 1));
        BatchList list = List(0, null, _batches.Certify(batch));
        ProofRung.Ordered rung =
            new(_batches.Certify(list.Batch), list.Hashes, _batches.Certify(batch), batch.Hashes, []);
        TransactionProof proof = new(batch.Context, batch.Hashes[0], _batches.Rollup.Committee, [rung]);
        TransactionProof[] proofs =
        [
            Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(TransactionProofJson.Write(proof))).Proof,
            proof with { Transaction = default },
            proof with { Rungs = [rung with { Certificate = _batches.Certify(other) }] },
            proof with { Rungs = [rung with { Certificate = _batches.Certify(other), Batches = [other.Header.Hash] }] },
            proof with { Rungs = [rung with { List = rung.Certificate }] },
            proof with { Rungs = [rung with { List = rung.List with { Bitmap = new byte[] { 0b1110 } } }] },
        ];
        Assert.Equal(
            [ProofFault.None, .. Enumerable.Repeat(ProofFault.TransactionMissing, 4), ProofFault.NoQuorum],
            proofs.Select(one => new ProofVerifier().Verify(one).Rungs[0].Fault));
    }

    private static T Decode<T>(byte[] encoded)
        where T : class, IMessage<T> => Assert.IsType<Decoded<T>.Ok>(T.Decode(encoded)).Value;

    private BatchCertificate Stored(uint round, int producer = 0) =>
        _batches.Certify(_batches.Make(round: round, producer: _batches.Members[producer]));

    private BatchList List(uint round, BatchCertificate? parent, params ImmutableArray<BatchCertificate> listed) =>
        Rules.Make(new BatchRound(3, round), Proposer, parent, listed);

    private BatchFault? FaultOf(BatchList list) =>
        Rules.Validate(list, _ => _batches.Rollup.Committee, static _ => false)?.Fault;
}
