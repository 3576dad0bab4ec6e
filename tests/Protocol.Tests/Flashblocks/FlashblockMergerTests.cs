using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Tests.Messages;

namespace Cloud.Protocol.Tests.Flashblocks;

public sealed class FlashblockMergerTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    [Fact]
    public void Frames_come_at_the_interval_and_hold_every_transaction_once_in_order()
    {
        Flashblock[] flashblocks = Chunk(0, 5, 40, 95, 196, 201, 250, 399, 700, 801);
        List<FlashblockFrame> frames = Merge(flashblocks, Interval);
        Assert.Equal([0UL, 196, 399, 700, 801], frames.Select(frame => frame.Extension!.EmittedAt % 1000));
        Assert.Equal([0UL, 1, 2, 3, 4], frames.Select(frame => frame.Index));
        Assert.Equal(flashblocks.SelectMany(flashblock => flashblock.Payload.Diff.Transactions), frames.SelectMany(frame => frame.Diff.Transactions));
        Assert.Equal([true, false, false, false, false], frames.Select(frame => frame.Base is not null));
        Assert.Equal(flashblocks[^1].Payload.Diff.BlockHash, frames[^1].Diff.BlockHash);
        Assert.True(frames[^1].Extension!.IsLast);
    }

    [Fact]
    public void The_last_flashblock_of_a_frame_can_be_had_back_with_its_signature()
    {
        Flashblock[] flashblocks = Chunk(0, 5, 40, 201, 401);
        foreach (FlashblockFrame frame in Merge(flashblocks, Interval))
        {
            FlashblockFrame read = Assert.IsType<FrameReading.Flashblock>(FlashblockJson.Read(FlashblockJson.Write(frame))).Frame;
            Flashblock signed = read.ToFlashblock()!;
            Assert.Contains(signed, flashblocks);
        }
    }

    [Fact]
    public void Without_an_interval_each_flashblock_is_a_frame_of_its_own_as_it_was_signed()
    {
        Flashblock[] flashblocks = Chunk(0, 0, 0, 1);
        Assert.Equal(flashblocks.Select(flashblock => FlashblockFrame.Of(flashblock)), Merge(flashblocks, TimeSpan.Zero));
    }

    private static List<FlashblockFrame> Merge(Flashblock[] flashblocks, TimeSpan interval)
    {
        FlashblockMerger merger = new(interval);
        return [.. flashblocks.Select(merger.Add).OfType<FlashblockFrame>()];
    }

    private static Flashblock[] Chunk(params ulong[] emittedAt)
    {
        List<Flashblock> chunk = [];
        for (int i = 0; i < emittedAt.Length; i++)
        {
            FlashblockPayload model = Signers.Payload(index: (uint)i);
            FlashblockDiff diff = model.Diff with { Transactions = [Bytes.CopyOf([2, (byte)i]), Bytes.CopyOf([2, (byte)i, 1])], BlockHash = Keccak256.Hash([(byte)i]) };
            FlashblockPayload payload = new(
                model.Slot, model.Producer, model.Chunk, model.Index, model.PayloadId, model.BlockNumber, model.Previous, i == emittedAt.Length - 1, 1_750_000_000_000 + emittedAt[i], model.Base, diff);
            chunk.Add(Signers.Flashblock(payload));
        }

        return [.. chunk];
    }
}
