using Cloud.Duties.Memory;

namespace Cloud.Replica.Tests.Memory;

public sealed class MemoryShareTests
{
    private const long Limit = 1_200_000;

    [Fact]
    public void An_owner_gets_half_of_what_the_others_leave_however_many_shares_it_opens()
    {
        MemoryShare part = new(Limit);

        Assert.True(part.OpenFor("first").TryResize(Limit / 4));
        Assert.False(part.OpenFor("first").TryResize((Limit / 4) + 1));
        Assert.True(part.OpenFor("first").TryResize(Limit / 4));

        Assert.Equal(Limit / 4, part.OpenFor("second").Limit);
        Assert.Equal(Limit / 2, part.Used);
    }

    [Fact]
    public void Holders_that_shrink_to_their_limits_end_with_equal_amounts()
    {
        MemoryShare part = new(Limit);
        MemoryShare[] holders = [part.Open(0.5), part.Open(0.5), part.Open(0.5)];

        for (int round = 0; round < 20; round++)
        {
            Array.ForEach(holders, static holder => holder.Resize(holder.Limit));
        }

        Assert.All(holders, static holder => Assert.InRange(holder.Used, (Limit / 4) - 2, (Limit / 4) + 2));
    }

    [Fact]
    public void A_holder_above_its_limit_can_still_shrink()
    {
        MemoryShare holder = new MemoryShare(Limit).Open(0.5);
        holder.Resize(Limit);

        Assert.True(holder.TryResize(Limit - 1));
        Assert.False(holder.TryResize(Limit));
    }

    [Fact]
    public void A_rollup_that_ends_gives_back_all_that_its_holders_have_or_count_later()
    {
        MemoryBudget process = new(32 * Limit);
        MemoryBudget ended = process.OpenRollup();
        MemoryBudget other = process.OpenRollup();
        long alone = other[MemoryPart.History].Limit;
        MemoryShare events = ended.OpenHistory();
        events.Resize(Limit);
        Assert.True(other[MemoryPart.History].Limit < alone);

        ended.Dispose();
        events.Resize(2 * Limit);
        events.Dispose();

        Assert.Equal((0, alone), (process[MemoryPart.History].Used, other[MemoryPart.History].Limit));
    }

    [Fact]
    public void Random_holders_never_take_more_than_the_limit_and_leave_nothing_behind()
    {
        Random random = new(1);
        MemoryShare part = new(Limit);
        MemoryShare[] rollups = [part.Open(0.875), part.Open(0.875)];
        MemoryLease[] leases = [.. Enumerable.Range(0, 60).Select(i => new MemoryLease(rollups[i % 2], $"{i % 7}"))];
        long[] held = new long[leases.Length];

        for (int step = 0; step < 20_000; step++)
        {
            (int which, long bytes) = (random.Next(leases.Length), random.Next(200_000));
            held[which] = leases[which].TryResize(bytes) ? bytes : held[which];
            Assert.Equal(held.Where(static one => one > MemoryLease.Free).Sum(), part.Used);
            Assert.InRange(part.Used, 0, Limit);
        }

        Array.ForEach(leases, static lease => lease.Dispose());
        Assert.Equal(0, part.Used);
    }
}
