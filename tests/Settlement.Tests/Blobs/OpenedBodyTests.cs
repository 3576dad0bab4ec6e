using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Blobs;

public sealed class OpenedBodyTests
{
    private static readonly BlobAttestations Nobody = new(AttestationKind.Executed, 0, []);
    private static readonly CheckpointData Right = SampleCheckpoint.Of(1, 3, 1);

    [Theory]
    [InlineData(false, 1UL << 40, "the one that was posted")]
    [InlineData(true, 1UL << 40, "blockHash")]
    [InlineData(true, 63_000UL, "its gas")]
    public void Transactions_that_the_posted_header_does_not_vouch_for_are_not_unpacked(
        bool copiesHeader, ulong gas, string cause)
    {
        CheckpointData stuffed = Stuff(Right, 65_536, gas);
        stuffed = copiesHeader ? stuffed with { Header = Right.Header } : stuffed;
        BlobFrame[] formats = [stuffed.ToFrame(Nobody), CheckpointBody.Pack(stuffed, Nobody), BatchOf(stuffed)];
        Assert.All(formats, frame =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.False(Find(frame, Right).TryGet(out _, out BlobRefusal? reason));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * frame.BodyLength);
            Assert.Contains(cause, reason.Message, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(67, true)]
    [InlineData(68, false)]
    public void A_block_may_have_64_deposits_beside_the_transactions_that_its_gas_pays_for(int count, bool isRead)
    {
        CheckpointData data = Stuff(Right, count, 63_000);
        Assert.Equal(isRead, Find(data.ToFrame(Nobody), data).TryGet(out _, out _));
    }

    [Fact]
    public void The_other_checkpoints_of_a_batch_must_be_consistent_whatever_their_gas()
    {
        CheckpointData child = Stuff(SampleCheckpoint.Of(1, 0, 2, slot: 8, Right.Header.Hash), 1_000, 0);
        Assert.Equal(new BlobResult<CheckpointData>.Ok(Right), Find(BatchOf(Right, child), Right));
        Assert.False(Find(BatchOf(Right, child), Right, isLast: true).TryGet(out _, out _));

        CheckpointData cut = child with { Chunks = [child.Chunks[0] with { Transactions = [] }] };
        Assert.False(Find(BatchOf(Right, cut), Right).TryGet(out _, out _));
        Assert.False(Find(BatchOf(child, Right), Right).TryGet(out _, out _));
    }

    private static BlobResult<CheckpointData> Find(BlobFrame frame, CheckpointData posted, bool isLast = false) =>
        OpenedBody.Open(frame).TryGet(out OpenedBody? body, out BlobRefusal? reason)
            ? body.Find(posted.Header.Hash, posted.Header.Slot, isLast)
            : new BlobResult<CheckpointData>.Refused(reason);

    private static BlobFrame BatchOf(params CheckpointData[] checkpoints)
    {
        Assert.True(CheckpointBatch.Pack(checkpoints, Nobody).TryGet(out ImmutableArray<Bytes> blobs, out _));
        Assert.True(BlobFrame.Decode(blobs).TryGet(out BlobFrame? frame, out _));
        return frame;
    }

    /// <summary>A consistent checkpoint in another's place, whose block has the shortest transactions.</summary>
    private static CheckpointData Stuff(CheckpointData data, int count, ulong gas)
    {
        (CheckpointHeader old, Bytes tiny) = (data.Header, new byte[10]);
        ChunkHeader chunk = new(
            old.Slot, default, 0, true, old.InHash, data.Chunks[0].Header.Block with { GasUsed = gas },
            [.. Enumerable.Repeat(Keccak256.Hash(tiny.Span), count)]);
        CheckpointHeader header = new(
            old.Slot, old.Parent, old.FirstBlock, 1, CheckpointHeader.HashOfChunks([chunk.Hash]),
            chunk.Block.ComputeHash(), old.StateRoot, old.InHash, default, old.Timestamp, default, gas);
        return new CheckpointData(header, [new ChunkData(chunk, [.. Enumerable.Repeat(tiny, count)])]);
    }
}
