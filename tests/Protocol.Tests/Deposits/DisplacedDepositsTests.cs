using System.Collections.Immutable;
using Cloud.Protocol.Deposits;

namespace Cloud.Protocol.Tests.Deposits;

public sealed class DisplacedDepositsTests
{
    // The slot consumes the messages of 2 and 3 wei, and has one more transaction.
    private static readonly Inbox Consumed = InboxOf(1, 2, 3);

    private static readonly ImmutableArray<Hash256> Chunk =
        [.. Consumed.Transactions(1, 3).Select(static deposit => deposit.Hash), Hash256.Zero];

    [Theory]
    [InlineData(false)]
    [InlineData(false, 1)]
    [InlineData(false, 1, 2)]
    [InlineData(false, 1, 2, 3)]
    [InlineData(false, 1, 2, 3, 9)]
    [InlineData(true, 1, 9)]
    [InlineData(true, 1, 2, 9)]
    [InlineData(true, 1, 3, 2)]
    public void Only_another_message_at_the_same_index_displaces_a_deposit(bool isDisplaced, params int[] values) =>
        Assert.Equal(isDisplaced, DisplacedDeposits.Exist(InboxOf(values), Consumed.HashAt(1), Consumed.InHash, Chunk));

    [Theory]
    [InlineData(63, false)]
    [InlineData(64, true)]
    public void Without_the_chunk_it_takes_as_many_other_messages_as_a_slot_can_consume(int others, bool isDisplaced)
    {
        Inbox inbox = InboxOf([1, .. Enumerable.Repeat(9, others)]);
        Assert.Equal(isDisplaced, DisplacedDeposits.Exist(inbox, Consumed.HashAt(1), Consumed.InHash, null));
    }

    private static Inbox InboxOf(params int[] values) => values.Aggregate(Inbox.Empty, static (inbox, value) =>
        inbox.Add(new InboxMessage(inbox.Count + 1, default, default, (ulong)value, 100_000, default)));
}
