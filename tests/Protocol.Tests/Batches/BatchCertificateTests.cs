using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Tests.Support;

namespace Cloud.Protocol.Tests.Batches;

public sealed class BatchCertificateTests
{
    public static TheoryData<BatchScheme> Schemes => [BatchScheme.Ecdsa, BatchScheme.Bls];

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B1_one_of_another_rollup_is_refused(BatchScheme scheme) => Assert.Equal(BatchFault.OtherRollup, FaultOf(scheme, good => good with { Context = good.Context with { ChainId = 1 } }));

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B2_the_bitmap_is_as_short_as_it_can_be(BatchScheme scheme) => Assert.Equal(BatchFault.CertificateBitmapNotMinimal, FaultOf(scheme, good => good with { Bitmap = new byte[] { 0b111, 0 } }));

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B3_every_signer_is_a_member(BatchScheme scheme) => Assert.Equal(BatchFault.CertificateSignerUnknown, FaultOf(scheme, good => good with { Bitmap = new byte[] { 0b10011 } }));

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B4_one_short_of_a_quorum_is_underweight(BatchScheme scheme) => Assert.Equal(BatchFault.CertificateUnderweight, FaultOf(scheme, good => good with { Bitmap = new byte[] { 0b11 } }));

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B5_what_is_no_signature_is_refused(BatchScheme scheme)
    {
        Assert.Equal(BatchFault.CertificateSignatureInvalid, FaultOf(scheme, good => good with { Signatures = new byte[good.Signatures.Length] }));
        Assert.Equal(BatchFault.CertificateSignatureInvalid, FaultOf(scheme, good => good with { Signatures = good.Signatures.ToArray()[1..] }));
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public void B6_C6_the_signatures_are_those_of_the_named_members_on_this_batch(BatchScheme scheme)
    {
        Assert.Null(FaultOf(scheme, good => good));
        Assert.Equal(BatchFault.CertificateSignatureInvalid, FaultOf(scheme, good => good with { Bitmap = new byte[] { 0b1011 } }));
        Assert.Equal(BatchFault.CertificateSignatureInvalid, FaultOf(scheme, good => good with { Header = new TestBatches().Make(round: 1).Header }));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    [InlineData(4, 3)]
    [InlineData(48, 33)]
    public void A_certificate_needs_a_quorum_of_distinct_members(int members, int quorum)
    {
        TestBatches batches = new(members);
        Batch batch = batches.Make();
        BatchTally tally = batches.Tally(batch, [.. batches.Members.Take(quorum - 1), .. batches.Members.Take(quorum - 1), batches.Rollup.Outsider]);
        tally.Add(batches.Members[^1], batches.Propose(batch, batches.Rollup.Outsider).Signature.ToArray(), []);
        Assert.Null(tally.Certificate);
        tally.Add(batches.Members[^1], batches.Propose(batch, batches.Members[^1]).Signature.ToArray(), []);
        Assert.Null(batches.Validator.Validate(tally.Certificate!, batches.Rollup.Committee, batches.Now));
    }

    [Fact]
    public void A_certificate_holds_in_a_later_slot_by_its_own_committee_and_not_by_the_next_one()
    {
        TestBatches batches = new();
        BatchCertificate certificate = batches.Certify(batches.Make());
        Committee next = ((CommitteeResult.Formed)Committee.Of(1, [.. batches.Members.Reverse()], default)).Committee;
        Assert.Null(batches.Validator.Validate(certificate, batches.Rollup.Committee, batches.Timetable.FrameStart(4)));
        Assert.Equal(BatchFault.CertificateSignatureInvalid, batches.Validator.Validate(certificate, next, batches.Timetable.FrameStart(4))?.Fault);
    }

    [Fact]
    public void A_bad_share_costs_the_aggregate_and_not_the_certificate()
    {
        TestBatches batches = new(scheme: BatchScheme.Bls);
        Batch batch = batches.Make();
        BatchTally tally = batches.Tally(batch, batches.Members.Take(2));
        tally.Add(batches.Members[2], batches.Propose(batch, batches.Members[2]).Signature.ToArray(), batches.SecretOf(batches.Members[2]).Sign(default));
        Assert.Equal(BatchScheme.Ecdsa, tally.Certificate!.Scheme);
        Assert.Null(batches.Validator.Validate(tally.Certificate, batches.Rollup.Committee, batches.Now));
    }

    [Fact]
    public void A_key_counts_only_with_its_proof_of_possession_and_its_validators_signature()
    {
        TestBatches batches = new(scheme: BatchScheme.Bls);
        (BlsKey key, BlsKey other) = (batches.Rules.BlsKeys[0], batches.Rules.BlsKeys[1]);
        BlsKey[] keys = [key, key with { Possession = other.Possession }, other with { Validator = key.Validator }];
        Assert.Equal([true, false, false], keys.Select(one => new BlsAggregation(batches.Rollup.Domains, [one]).Has(key.Validator)));
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public void Stored_is_proven_offline_for_the_transactions_of_the_batch_only(BatchScheme scheme)
    {
        TestBatches batches = new(scheme: scheme);
        Batch batch = batches.Make([batches.Transfer(0), batches.Transfer(1)]);
        ProofRung.Stored rung = new(batches.Certify(batch), batch.Hashes, batches.Rules.BlsKeys);
        TransactionProof proof = new(batch.Context, batch.Hashes[1], batches.Rollup.Committee, [rung]);
        TransactionProof[] proofs =
        [
            Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(TransactionProofJson.Write(proof))).Proof,
            proof with { Transaction = default },
            proof with { Rungs = [rung with { Transactions = [batch.Hashes[1]] }] },
            proof with { Rungs = [rung with { Certificate = rung.Certificate with { Bitmap = new byte[] { 0b1110 } } }] },
            proof with { Committee = null },
        ];
        Assert.Equal(
            [ProofFault.None, ProofFault.TransactionMissing, ProofFault.TransactionMissing, ProofFault.NoQuorum, ProofFault.NoCommittee],
            proofs.Select(one => new ProofVerifier().Verify(one).Rungs[0].Fault));
    }

    private static BatchFault? FaultOf(BatchScheme scheme, Func<BatchCertificate, BatchCertificate> change)
    {
        TestBatches batches = new(scheme: scheme);
        BatchCertificate good = batches.Certify(batches.Make());
        Assert.Equal(scheme, good.Scheme);
        return batches.Validator.Validate(change(good), batches.Rollup.Committee, batches.Now)?.Fault;
    }
}
