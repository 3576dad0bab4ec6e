using Cloud.Protocol.Batches;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.Batches;

namespace Cloud.Replica.Tests.Batches;

public sealed class ChunkRoomTests
{
    private readonly TestBatches _batches = new();

    [Fact]
    public void An_older_and_smaller_batch_does_not_hide_a_large_one() =>
        Assert.Equal(700UL, GasFor([], [Of(0, 101), Of(1, 600)]));

    [Fact]
    public void A_batch_behind_one_that_the_slot_cannot_hold_gets_no_room() =>
        Assert.Equal(100UL, GasFor([], [Of(0, 1001), Of(0, 600), Of(1, 100)]));

    [Theory]
    [InlineData(600UL, 700UL)]
    [InlineData(1001UL, 1000UL)]
    public void What_is_ordered_gets_room_as_far_as_the_slot_has_it(ulong ordered, ulong room) =>
        Assert.Equal(room, GasFor([Of(0, 1), Of(0, ordered)], [Of(1, 101)]));

    private static ulong GasFor(BatchHeader[] ordered, BatchHeader[] listable) =>
        ChunkRoom.Widen(new(100, 10, 10), new(1000, 100, 100), ordered, listable).Gas;

    private BatchHeader Of(int producer, ulong gas) =>
        new Batch(_batches.Rollup.Context, default, _batches.Members[producer], 0, [new byte[1]], [], gas).Header;
}
