using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Replica.Tests.Views;

public sealed class StatusHistoryTests
{
    private static readonly TransactionPlace Place = new(1, 0, default, default);
    private static readonly TransactionStatus[] Statuses =
        [new TransactionStatus.Pending(), new TransactionStatus.Proposed(Place), new TransactionStatus.Locked(Place), new TransactionStatus.Checkpointed(Place, default)];

    [Fact]
    public void Transactions_that_share_steps_each_keep_their_own() => Prop.ForAll<byte[]>(static moves =>
    {
        StatusHistory[] histories = new StatusHistory[3];
        List<StatusEntry>[] expected = [[], [], []];
        StatusHistory newest = default;
        foreach (byte move in moves.Take(StatusHistory.MaxSteps))
        {
            int who = move % 3;
            StatusEntry step = StepOf(move / 3, move / 12 % 2);
            expected[who].Add(step);
            newest = histories[who] = histories[who].Append(step, newest);
            Assert.Equal(expected[who], newest.ToSteps());
            Assert.Equal(expected[who][0], newest.First);
            Assert.Equal(expected[who] is [.., var previous, _] ? previous : null, newest.Previous);
            Assert.Equal(step, newest.Last);
        }
    }).QuickCheckThrowOnFailure();

    [Fact]
    public void A_long_history_keeps_its_first_step_and_the_newest_ones()
    {
        StatusEntry[] steps = [.. Enumerable.Range(0, 10 * StatusHistory.MaxSteps).Select(static number => StepOf(number, number))];
        StatusHistory history = steps.Aggregate(default(StatusHistory), static (before, step) => before.Append(step, before));
        Assert.Equal([steps[0], .. steps.TakeLast(StatusHistory.MaxSteps - 1)], history.ToSteps().ToList());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_step_that_transactions_take_together_in_the_pool_or_on_L1_is_kept_once(int status)
    {
        StatusHistory one = default(StatusHistory).Append(StepOf(status, 0), default);
        Assert.Equal(one, default(StatusHistory).Append(StepOf(status, 0), one));
        Assert.NotEqual(one, default(StatusHistory).Append(StepOf(status, 0), default));
    }

    private static StatusEntry StepOf(int status, int second) => new(Statuses[status % Statuses.Length], DateTimeOffset.UnixEpoch.AddSeconds(second), null);
}
