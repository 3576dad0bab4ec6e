using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Support;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Protocol.Tests.Batches;

public sealed class ListedFlashblockTests
{
    private readonly TestBatches _batches = new();
    private readonly Bytes[] _transactions;
    private readonly Batch[] _stored;
    private readonly BatchCertificate[] _certificates;

    public ListedFlashblockTests()
    {
        _transactions = [.. Enumerable.Range(0, 14).Select(nonce => _batches.Transfer((ulong)nonce))];
        _stored = [_batches.Make([.. _transactions[..8]]), _batches.Make([.. _transactions[6..12]], producer: _batches.Members[1])];
        _certificates = [.. _stored.Select(_batches.Certify)];
    }

    private ListedFlashblock Listed => ListedFlashblock.Of(FlashblockOf([.. _transactions]), Find)!;

    [Fact]
    public void Any_choice_of_transactions_in_any_order_is_filled_in_to_the_signed_flashblock() => Prop.ForAll<byte[]>(choices =>
    {
        Flashblock flashblock = FlashblockOf([.. choices.Append((byte)3).Select(choice => _transactions[choice % _transactions.Length]).Distinct()]);
        ListedFlashblock listed = Assert.IsType<Decoded<ListedFlashblock>.Ok>(ListedFlashblock.Decode(ListedFlashblock.Of(flashblock, Find)!.Encode())).Value;
        Assert.Null(listed.Check());
        Assert.Null(listed.TryFill([.. listed.Certificates.Select(certificate => _stored[Array.IndexOf(_certificates, certificate)])], out Flashblock? filled));
        Assert.Equal(flashblock, filled);
    }).QuickCheckThrowOnFailure();

    [Fact]
    public void Whole_batches_are_one_run_each_without_their_duplicates() => Assert.Equal([new BatchRun(1, 0, 8), new BatchRun(2, 2, 4), new BatchRun(0, 0, 2)], Listed.Runs.AsEnumerable());

    [Fact]
    public void C1_C2_C3_parent_height_and_time_are_those_of_any_chunk()
    {
        ImmutableArray<ChunkHeader> chunks = _batches.Rollup.Chunks(3, 2);
        (ChunkHeader chunk, BlockHeader block) = (chunks[1], chunks[1].Block);
        BlockHeader[] blocks = [block, block with { ParentHash = default }, block with { Number = block.Number + 1 }, block with { Timestamp = chunks[0].Block.Timestamp }, block with { Timestamp = block.Timestamp + 60 }];
        Assert.Equal(
            [null, ChunkLinkFault.WrongParent, ChunkLinkFault.WrongNumber, ChunkLinkFault.WrongTimestamp, ChunkLinkFault.WrongTimestamp],
            blocks.Select(one => ChunkLink.Check(
                _batches.Timetable, ChunkParent.Of(chunks[0], block.ParentHash), new ChunkHeader(chunk.Slot, chunk.Producer, chunk.Index, chunk.IsLast, chunk.InHash, one, _stored[0].Hashes))));
    }

    [Fact]
    public void C4_a_flashblock_without_a_batch_is_no_list()
    {
        Assert.Null(ListedFlashblock.Of(FlashblockOf([_transactions[13]]), Find));
        Assert.Equal(BatchFault.ListEmpty, (Listed with { Certificates = [] }).Check()?.Fault);
    }

    [Fact]
    public void C5_neither_a_batch_nor_a_transaction_is_listed_twice()
    {
        Assert.Equal(BatchFault.ListRepeats, (Listed with { Certificates = [_certificates[0], _certificates[0]] }).Check()?.Fault);
        Assert.Equal(BatchFault.ListRepeats, (Listed with { Runs = [new(1, 0, 8), new(2, 0, 6)] }).TryFill(_stored, out _)?.Fault);
    }

    [Fact]
    public void A_batch_is_listed_at_its_expiry_and_not_after_it()
    {
        Flashblock late = FlashblockOf([_transactions[0]], afterExpiryMs: 1);
        Assert.Null(Listed.Check());
        Assert.Null(ListedFlashblock.Of(late, Find));
        Assert.Equal(BatchFault.ListHasExpired, (Listed with { Outline = late }).Check()?.Fault);
    }

    [Fact]
    public void A_list_cannot_name_more_than_a_flashblock_holds_nor_what_no_batch_has()
    {
        Assert.Equal(BatchFault.ListTooLarge, (Listed with { Certificates = [.. Enumerable.Repeat(_certificates[0], 257)] }).Check()?.Fault);
        Assert.Equal(BatchFault.ListTooLarge, (Listed with { Runs = [.. Enumerable.Repeat(new BatchRun(0, 0, 2), 40_000)] }).TryFill(_stored, out _)?.Fault);
        Assert.All((BatchRun[])[new(3, 0, 1), new(1, 8, 1), new(1, uint.MaxValue, 2)], run => Assert.Equal(BatchFault.ReferenceMismatch, (Listed with { Runs = [run] }).TryFill(_stored, out _)?.Fault));
    }

    [Fact]
    public void A_damaged_message_is_refused_or_is_the_one_encoding_of_another()
    {
        Damage(Listed);
        Damage(_stored[0]);
        Damage(_certificates[0]);
        Damage(_batches.Propose(_stored[0]));
        Damage(new TestBatches(1, BatchScheme.Bls).Rules.BlsKeys[0]);

        static void Damage<T>(T message)
            where T : IMessage<T> => Prop.ForAll<DoNotSize<ushort>, byte>((place, value) =>
        {
            byte[] encoded = message.Encode();
            encoded[place.Item % encoded.Length] = value;
            return T.Decode(encoded) is not Decoded<T>.Ok ok || ok.Value.Encode().AsSpan().SequenceEqual(encoded);
        }).QuickCheckThrowOnFailure();
    }

    private BatchPlace? Find(Hash256 transaction) =>
        Array.FindIndex(_stored, batch => batch.Hashes.Contains(transaction)) is >= 0 and int first ? new BatchPlace(_certificates[first], _stored[first].Hashes.IndexOf(transaction)) : null;

    private Flashblock FlashblockOf(ImmutableArray<Bytes> transactions, ulong afterExpiryMs = 0)
    {
        FlashblockPayload payload = new(
            3, _batches.Members[0], 0, 1, 0, 1, default, false, _stored[0].Header.Expiry + afterExpiryMs, null, new FlashblockDiff(default, default, Bloom.Empty, 0, default, transactions, [], default, 0));
        return new Flashblock(_batches.Rollup.Context, payload, _batches.Rollup.Sign(payload.Producer, payload.Statement));
    }
}
