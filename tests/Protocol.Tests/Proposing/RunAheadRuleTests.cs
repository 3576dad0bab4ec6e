using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Tests.Proposing;

public sealed class RunAheadRuleTests
{
    private static readonly ConsensusTimetable Slots = new TestRollup().Timetable.Consensus;
    private static readonly RunAheadRule Rule = new(new BacklogRules(MaxSlots: 6, ForcedAfter: 8), Slots);

    [Fact]
    public void The_chain_stops_when_the_oldest_unposted_slot_is_the_bound_behind()
    {
        DateTimeOffset seen = Slots.SlotStart(15);
        Assert.Null(Rule.CheckDistance(15, 14, oldest: 10, seen));
        Assert.Equal(new RunAheadStop.BacklogFull(10, 6), Rule.CheckDistance(16, 15, oldest: 10, seen));
        Assert.Null(Rule.CheckDistance(16, 15, oldest: null, seen));
    }

    [Fact]
    public void A_slot_waits_once_a_message_in_an_unseen_block_would_be_due()
    {
        DateTimeOffset seen = Slots.SlotStart(4).AddSeconds(-1);
        Assert.Null(Rule.CheckDistance(500, parentSlot: 11, null, seen));
        Assert.Equal(new RunAheadStop.L1Unseen(8), Rule.CheckDistance(13, parentSlot: 12, null, seen));
        Assert.Equal(new RunAheadStop.L1Unseen(8), Rule.CheckDistance(10, parentSlot: 9, null, default));
    }

    [Theory]
    [InlineData(11, 21_000, 0, null)]
    [InlineData(12, 21_000, 0, 1UL)]
    [InlineData(12, 21_000, 63, 64UL)]
    [InlineData(12, 21_000, 64, null)]
    [InlineData(12, 1_000_000, 7, 8UL)]
    [InlineData(12, 1_000_000, 8, null)]
    public void A_due_message_may_be_left_behind_only_by_a_full_slot(ulong parent, ulong gas, ulong count, ulong? left)
    {
        Inbox inbox = Inbox.Empty;
        for (ulong index = 1; index <= 70; index++)
        {
            inbox = inbox.Add(new InboxMessage(index, default, default, 1, gas, default)
            {
                Timestamp = (ulong)Slots.SlotStart(3).ToUnixTimeSeconds(),
            });
        }

        Assert.Equal(
            left is { } message ? new RunAheadStop.MessageLeftBehind(message) : null,
            Rule.CheckMessages(inbox, parent, Hash256.Zero, inbox.HashAt(count)));
    }

    [Fact]
    public void Nothing_is_built_on_messages_that_L1_does_not_show()
    {
        Hash256 unknown = TestRollup.Digest("a deposit that L1 took back");
        Assert.IsType<RunAheadStop.MessagesUnknown>(Rule.CheckMessages(Inbox.Empty, 1, unknown, unknown));
    }
}
