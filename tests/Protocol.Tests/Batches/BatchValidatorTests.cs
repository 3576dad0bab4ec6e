using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;

namespace Cloud.Protocol.Tests.Batches;

public sealed class BatchValidatorTests
{
    private readonly TestBatches _batches = new();

    [Fact]
    public void A1_an_expiry_between_two_rounds_and_a_round_beyond_its_slot_are_misaligned()
    {
        Assert.Equal(BatchFault.Misaligned, FaultOf(_batches.Make(laterMs: -1)));
        Assert.Null(FaultOf(_batches.Make(round: 143), afterMs: 36_000));
        Assert.Equal(BatchFault.Misaligned, FaultOf(_batches.Make(round: 144), afterMs: 36_000));
    }

    [Fact]
    public void A2_a_batch_is_good_at_its_expiry_and_not_after_it()
    {
        Assert.Null(FaultOf(_batches.Make(), afterMs: 36_000));
        Assert.Equal(BatchFault.Expired, FaultOf(_batches.Make(), afterMs: 36_001));
    }

    [Fact]
    public void A3_a_batch_may_live_a_lifetime_and_be_as_early_as_clocks_differ()
    {
        Assert.Null(FaultOf(_batches.Make(round: 2)));
        Assert.Equal(BatchFault.TooFarAhead, FaultOf(_batches.Make(round: 3)));
        Assert.Equal(BatchFault.TooFarAhead, FaultOf(_batches.Make(laterMs: 250)));
        Assert.Equal(BatchFault.TooFarAhead, FaultOf(new Batch(_batches.Rollup.Context, new BatchRound(ulong.MaxValue, 0), _batches.Members[0], ulong.MaxValue, [_batches.Transfer(0)], [], 21_000)));
    }

    [Fact]
    public void A4_a_stranger_is_no_producer() => Assert.Equal(BatchFault.ProducerNotInCommittee, FaultOf(_batches.Make(producer: _batches.Rollup.Outsider)));

    [Fact]
    public void A5_nobody_signs_in_a_producers_name() =>
        Assert.Equal(BatchFault.ProducerSignatureInvalid, _batches.Validator.Validate(_batches.Propose(_batches.Make(), _batches.Members[1]), _batches.Rollup.Committee, _batches.Now)?.Fault);

    [Fact]
    public void An_empty_an_oversized_and_an_undecodable_batch_are_malformed()
    {
        Batch largest = _batches.Make([new byte[1000]]);
        Assert.Null(FaultOf(largest));
        Assert.Equal(BatchFault.Malformed, _batches.Validator.Validate(largest, largest.Header)?.Fault);
        Assert.Equal(BatchFault.Malformed, FaultOf(_batches.Make([])));
        Assert.Equal(BatchFault.Malformed, FaultOf(_batches.Make([new byte[1001]])));
    }

    [Fact]
    public void Other_transactions_or_anchors_than_were_signed_are_a_mismatch()
    {
        Batch batch = _batches.Make();
        BatchHeader header = batch.Header;
        Assert.Null(_batches.Validator.Validate(batch, header));
        Assert.Equal(BatchFault.ReferenceMismatch, _batches.Validator.Validate(_batches.Make([_batches.Transfer(1)]), header)?.Fault);
        Batch anchored = new(batch.Context, header.Round, header.Producer, header.Expiry, batch.Transactions, [header.Hash]);
        Assert.Equal(BatchFault.ReferenceMismatch, _batches.Validator.Validate(anchored, header)?.Fault);
        Assert.Equal(header.Hash, Assert.IsType<Decoded<Batch>.Ok>(Batch.Decode(anchored.Encode())).Value.AnchorAt(0));
    }

    [Fact]
    public void A_member_that_does_not_know_the_committee_yet_says_so() =>
        Assert.Equal(BatchFault.NotReady, _batches.Validator.Validate(_batches.Propose(_batches.Make()), null, _batches.Now)?.Fault);

    [Fact]
    public void Only_what_time_can_mend_is_worth_asking_again() => Assert.Equal(
        [
            BatchFault.TooFarAhead, BatchFault.ProducerBudgetExceeded, BatchFault.NotAvailable, BatchFault.NotReady,
            BatchFault.Unfunded,
        ],
        Enum.GetValues<BatchFault>().Where(fault => new BatchRefusal(fault, "").MayRetry));

    [Fact]
    public void Every_account_has_one_producer_at_once_and_all_others_in_turn()
    {
        Address[] accounts = [.. Enumerable.Range(0, 400).Select(TestRollup.NumberedAddress)];
        Assert.Equal([100, 100, 100, 100], accounts.CountBy(account => AccountPartition.ProducerOf(_batches.Rollup.Committee, account)).Select(count => count.Value));
        Assert.All(accounts, account =>
        {
            int own = _batches.Members.IndexOf(AccountPartition.ProducerOf(_batches.Rollup.Committee, account));
            Assert.Equal([0, 2, 4, 6], Enumerable.Range(own, 4).Select(position => AccountPartition.WaitOf(_batches.Rollup.Committee, position % 4, account).TotalSeconds));
        });
    }

    private BatchFault? FaultOf(Batch batch, int afterMs = 0) => _batches.Validator.Validate(_batches.Propose(batch), _batches.Rollup.Committee, _batches.Now.AddMilliseconds(afterMs))?.Fault;
}
