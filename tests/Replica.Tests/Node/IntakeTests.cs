using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Replica.Events;
using Cloud.Replica.Ingress;

namespace Cloud.Replica.Tests.Node;

public sealed class IntakeTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;

    public IntakeTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(11)]
    public void What_comes_during_a_turn_is_accepted_in_its_order_and_each_sender_is_recovered_once(int count) => VirtualRun.Run(_time, async () =>
    {
        (TestNode node, HeldJournal journal, Transaction first) = await OpenInTurnAsync();
        Transaction[] sent = [.. Enumerable.Range(0, count).Select(i => _rollup.Send(_rollup.Accounts[1 + (i % 3)], (ulong)(i / 3)))];
        Task<SubmitOutcome>[] answers = [.. sent.Select(transaction => node.Node.SubmitAsync(transaction.Raw.Memory))];
        Assert.DoesNotContain(answers, static answer => answer.IsCompleted);
        journal.Release();

        Assert.Equal(sent.Select(static transaction => new SubmitOutcome.Accepted(transaction.Hash, true)), await Task.WhenAll(answers));
        Assert.Equal([first, .. sent], node.Events().OfType<ReplicaEvent.TransactionAccepted>().Select(static accepted => accepted.Transaction));
        Assert.Equal(1 + count, node.Node.Senders.Recoveries);
    });

    [Fact]
    public void A_signature_without_a_key_and_a_second_copy_leave_the_others_of_their_group_unharmed() => VirtualRun.Run(_time, async () =>
    {
        (TestNode node, HeldJournal journal, _) = await OpenInTurnAsync();
        Transaction one = _rollup.Send(_rollup.Accounts[1], 0), other = _rollup.Send(_rollup.Accounts[2], 0);
        Task<SubmitOutcome>[] answers = [.. new[] { one, new(one.Fields, new Signature(5, 1, 0)), one, other }.Select(transaction => node.Node.SubmitAsync(transaction.Raw.Memory))];
        journal.Release();

        Assert.Equal<SubmitOutcome>(
            [
                new SubmitOutcome.Accepted(one.Hash, true),
                new SubmitOutcome.Refused(new PoolRefusal.Invalid(new TransactionRefusal.InvalidSignature(SignatureFault.None))),
                new SubmitOutcome.Refused(new PoolRefusal.AlreadyKnown()),
                new SubmitOutcome.Accepted(other.Hash, true),
            ],
            await Task.WhenAll(answers));
    });

    [Fact]
    public void Who_waits_for_a_group_when_the_node_stops_is_told_so_and_is_not_in_the_pool() => VirtualRun.Run(_time, async () =>
    {
        (TestNode node, _, _) = await OpenInTurnAsync();
        Task<SubmitOutcome> before = node.Node.SubmitAsync(_rollup.Send(_rollup.Accounts[1], 0).Raw.Memory);
        node.Node.Abort();
        Task<SubmitOutcome> after = node.Node.SubmitAsync(_rollup.Send(_rollup.Accounts[2], 0).Raw.Memory);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => before);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => after);
        Assert.Equal(0, node.Node.Pool.Counts.Pending);
    });

    /// <summary>A node whose turn with a first transaction waits for the disk.</summary>
    private async Task<(TestNode Node, HeldJournal Journal, Transaction First)> OpenInTurnAsync()
    {
        HeldJournal journal = new();
        TestNode node = await TestNode.OpenAsync(_rollup, _time, journal: journal);
        Transaction first = _rollup.Send(_rollup.Accounts[0], 0);
        journal.Hold();
        _ = node.Node.SubmitAsync(first.Raw.Memory);
        await journal.Appended;
        return (node, journal, first);
    }
}
