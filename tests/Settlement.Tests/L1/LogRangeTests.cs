using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.L1;

public sealed class LogRangeTests
{
    [Theory]
    [InlineData(1UL)]
    [InlineData(5UL)]
    [InlineData(10UL)]
    [InlineData(500UL)]
    [InlineData(2_000UL)]
    [InlineData(10_000UL)]
    public void The_range_that_a_node_takes_is_found_and_kept(ulong limit)
    {
        LogRange range = LogRange.Unknown;
        int refusals = 0;
        for (int question = 0; question < 100; question++)
        {
            ulong blocks = range.Next;
            refusals += blocks > limit ? 1 : 0;
            range = blocks > limit ? range.WithRefused(blocks) : range.WithTaken(blocks);
        }

        Assert.InRange(range.Next, limit - (limit / 8), limit);
        Assert.InRange(refusals, 0, 14);
    }

    [Fact]
    public void After_a_crowded_part_of_the_chain_wider_ranges_are_asked_for_again()
    {
        LogRange range = LogRange.Unknown;
        for (int question = 0; question < 1_000; question++)
        {
            ulong blocks = range.Next;
            range = question < 20 && blocks > 7 ? range.WithRefused(blocks) : range.WithTaken(blocks);
        }

        Assert.Equal(10_000UL, range.Next);
    }
}
