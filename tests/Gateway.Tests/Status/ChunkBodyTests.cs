using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Gateway.Status;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Gateway.Tests.Status;

public sealed class ChunkBodyTests
{
    private static readonly SigningContext Context = new(7357, Address.Parse(new string('1', 40)));
    private static readonly Address Producer = Address.Parse(new string('2', 40));
    private static readonly Signature Signature =
        Secp256k1.Sign([.. Enumerable.Repeat((byte)7, 32)], Keccak256.OfEmptyRlpString);

    [Fact]
    public void Flashblocks_are_put_together_from_the_block_as_they_were_signed_also_from_disk()
    {
        ImmutableArray<Transaction> transactions = Transactions(5);
        Flashblock first = Flashblock(1, transactions[..2]);
        Flashblock second = Flashblock(2, transactions[2..]);
        ChunkBody kept = new();
        kept.Add(first, 2, default);
        kept.Add(second, 5, default);
        ChunkBody body = ChunkBody.Decode(kept.Encode());
        Assert.Equal(first.Encode(), body.FlashblockWith(transactions, 1)!.Encode());
        Assert.Equal(second.Encode(), body.FlashblockWith(transactions, 2)!.Encode());
        Assert.True(body.HasFlashblock(second.Payload.Hash));
    }

    [Fact]
    public void Flashblocks_over_other_transactions_are_not_made_up()
    {
        ImmutableArray<Transaction> transactions = Transactions(3);
        ChunkBody body = new();
        body.Add(Flashblock(1, transactions[..2]), 2, default);
        Assert.Null(body.FlashblockWith([transactions[1], transactions[0], transactions[2]], 0));
        Assert.Null(body.FlashblockWith(transactions, 2));
        Assert.Null(body.FlashblockWith(transactions[..1], 0));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(10, 10)]
    [InlineData(11, 10)]
    [InlineData(407, 10)]
    public void An_outline_lists_a_few_flashblocks_that_still_add_up(int shown, int listed)
    {
        ImmutableArray<Transaction> transactions = Transactions(7);
        ChunkBody body = new();
        for (int i = 0, total = 0; i < shown; i++)
        {
            body.Add(Flashblock((uint)i + 1, transactions[..(i % 7)]), total += i % 7, default);
        }

        Assert.Equal((listed, (uint)shown), (body.Outline.Length, body.Outline[^1].Index));
        Assert.Equal(
            body.Outline.Select(static flashblock => flashblock.TotalTransactions),
            Enumerable.Range(1, listed).Select(first => body.Outline.Take(first).Sum(static one => one.Transactions)));
    }

    private static ImmutableArray<Transaction> Transactions(int count) =>
        [.. Enumerable.Range(0, count).Select(nonce => new TransactionFields
    {
        ChainId = 7357,
        Nonce = (ulong)nonce,
        GasLimit = 21_000,
        To = Producer,
    }.Sign([.. Enumerable.Repeat((byte)9, 32)]))];

    private static Flashblock Flashblock(uint index, ImmutableArray<Transaction> transactions) => new(
        Context,
        new FlashblockPayload(
            4, Producer, 1, index, FlashblockPayload.PayloadIdOf(4, 1), 42,
            default, index == 1, 1_800_000_000_000, null,
            new FlashblockDiff(
                default, default, Bloom.Empty, 21_000, default,
                [.. transactions.Select(transaction => transaction.Raw)], [], default, null)),
        Signature);
}
