using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Contracts;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

public sealed class PartOrderTests
{
    private static readonly ImmutableArray<Hash256> Own = Part(1_000, 1);

    [Theory]
    [InlineData(8, "3 0 7 5 1 6 4 2")]
    [InlineData(8, "6 1")]
    [InlineData(20, "19 2 3 4 5 6 7 8 9 10 11 12 13 14 15")]
    [InlineData(20, "15 14 13 12 11 10 9 8 7 6 5 4 3")]
    public void Few_parts_are_found_in_any_order_and_many_in_runs(int count, string order)
    {
        ImmutableArray<Hash256>[] posted = Parts(count);
        ImmutableArray<Hash256>[] parts = [.. order.Split(' ').Select(int.Parse).Select(i => posted[i])];
        Assert.Equal(parts, PartOrder.Find(Own, posted, HashOf(parts))!.Value);
    }

    [Fact]
    public void A_search_among_very_many_parts_ends() => Assert.Null(PartOrder.Find(Own, Parts(256), default));

    [Fact]
    public void Calldata_of_any_encoding_picks_the_parts_out_of_very_many()
    {
        ImmutableArray<Hash256>[] posted = Parts(256);
        ImmutableArray<Hash256>[] parts = [posted[200], posted[7], posted[90], posted[3], posted[150]];
        byte[] calldata = [9, .. parts.SelectMany(static part => part).SelectMany(static hash => hash.ToArray()), 9];
        Assert.Equal(parts, PartOrder.FindNamed(Own, posted, calldata, HashOf(parts))!.Value);
        Assert.Null(PartOrder.FindNamed(Own, posted, calldata[..40], HashOf(parts)));
    }

    [Fact]
    public void A_known_list_is_cut_as_it_was_posted_although_other_parts_overlap()
    {
        ImmutableArray<Hash256> all = Part(1, 4);
        HashSet<Hash256> announced = [.. new[] { 0..3, 0..1, 0..2 }.Select(part => Hash(all[part]))];
        Assert.Null(PartOrder.Split(all, announced));
        announced.Add(Hash(all[2..]));
        Assert.Equal([2, 2], PartOrder.Split(all, announced)!.Value.Select(static part => part.Length));
    }

    private static Hash256 Hash(ImmutableArray<Hash256> blobs) => CheckpointRecord.HashOfBlobs(blobs.AsSpan());

    private static Hash256 HashOf(ImmutableArray<Hash256>[] parts) =>
        Hash([.. Own, .. parts.SelectMany(static part => part)]);

    private static ImmutableArray<Hash256>[] Parts(int count) =>
        [.. Enumerable.Range(0, count).Select(static i => Part(i, 1 + (i % 3)))];

    private static ImmutableArray<Hash256> Part(int seed, int blobs) =>
        [.. Enumerable.Range(0, blobs).Select(i => Keccak256.Hash(BitConverter.GetBytes((seed * 10) + i)))];
}
