using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

public sealed class PostedBlobsTests
{
    [Theory]
    [InlineData(96, 6, true)]
    [InlineData(400, 1, true)]
    [InlineData(1, 98_304, true)]
    [InlineData(1, 131_072, false)]
    public void A_list_is_read_only_up_to_the_length_that_the_contract_can_take(
        int parts, int blobs, bool isRead) =>
        Assert.Equal(isRead, IsFound(CallOf(parts, blobs), parts * blobs));

    [Theory]
    [InlineData(3, true)]
    [InlineData(500, false)]
    public void Only_the_first_calls_in_calldata_are_looked_at(int decoys, bool isRead) => Assert.Equal(
        isRead,
        IsFound([.. Enumerable.Repeat(CallOf(1, 2), decoys).SelectMany(static one => one), .. CallOf(1, 1)], 1));

    [Fact]
    public void The_blobs_of_all_parts_are_one_list()
    {
        ImmutableArray<Hash256>? ahead = PostedBlobs.AheadOf(
            new L1TransactionData(default, CallOf(3, 2), [default]), CheckpointRecord.HashOfBlobs(new Hash256[7]));
        Assert.Equal(6, ahead!.Value.Length);
    }

    private static byte[] CallOf(int parts, int blobs) => RollupCalls.ProposeWith(
        default, default, new byte[100], 0, [], [.. Enumerable.Repeat(new Hash256[blobs], parts)]).ToArray();

    private static bool IsFound(byte[] input, int ahead) => PostedBlobs.AheadOf(
        new L1TransactionData(default, input, [default]), CheckpointRecord.HashOfBlobs(new Hash256[1 + ahead]))
        is not null;
}
