using System.IO.Compression;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Verification;

namespace Cloud.Execution.Tests.Building;

public sealed class PackedLengthTests(ITestOutputHelper output)
{
    private static readonly Wallet[] Wallets = [.. Enumerable.Range(900, 20).Select(number => new Wallet(number))];

    public static TheoryData<string, double> Kinds => new()
    {
        { "transfers", 1.2 }, { "token transfers", 1.2 }, { "random data", 1.05 }, { "repeated data", 30 }, { "zeros", 1000 },
    };

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_chunk_takes_no_more_room_in_blobs_than_was_counted(string kind, double most)
    {
        Random random = new(7);
        using MemoryStream compressed = new();
        using PackedLength packed = new();
        long counted = 0;
        long plain = 0;
        using (BrotliStream stream = new(compressed, new BrotliCompressionOptions { Quality = 5 }, leaveOpen: true))
        {
            for (int i = 0; i < 1_000; i++)
            {
                Transaction transaction = Next(kind, i, random);
                counted += packed.Add(transaction);
                plain += transaction.Raw.Length;
                stream.Write(transaction.Raw.Span);
            }
        }

        output.WriteLine($"{kind}: {plain / 1000.0} bytes, {counted / 1000.0} counted, {compressed.Length / 1000.0} in blobs");
        Assert.InRange(counted, compressed.Length, (long)(compressed.Length * most));
        Assert.True(counted <= plain);
    }

    [Fact]
    public void Builder_and_verifier_count_alike_also_after_deposits()
    {
        MemoryLayer genesis = new();
        foreach (Wallet wallet in Wallets)
        {
            genesis.With(wallet.Address, ChunkFixture.Rich);
        }

        ChunkFixture fixture = new(genesis);
        fixture.Context = fixture.Context with
        {
            CountsPackedData = true,
            Deposits = ChunkFixture.Deposits((Wallet.Somebody, Wallets[1].Address, 5, 5), (Wallet.Somebody, Wallets[2].Address, 5, 5)),
        };
        fixture.Add([.. Wallets.SelectMany(wallet => Enumerable.Range(0, 5).Select(nonce => wallet.Send((ulong)nonce)))]);
        using ChunkBuilder builder = fixture.Builder();
        fixture.Build(builder);
        BuiltChunk chunk = builder.Chunk!;
        long deposits = fixture.Context.Deposits.Sum(deposit => (long)deposit.Raw.Length);
        Assert.Equal(102, chunk.Block.Transactions.Length);
        Assert.True(chunk.Used.Data < chunk.Block.Transactions.Sum(transaction => (long)transaction.Raw.Length) * 0.8);
        fixture.Limits = fixture.Limits with { Data = chunk.Used.Data - deposits };
        Assert.IsType<VerificationResult.Valid>(fixture.Verify(chunk));
        fixture.Limits = fixture.Limits with { Data = chunk.Used.Data - deposits - 1 };
        Assert.Equal(ChunkLimitKind.Data, Assert.IsType<VerificationResult.LimitsExceeded>(fixture.Verify(chunk)).Kind);
    }

    private static Transaction Next(string kind, int number, Random random)
    {
        Wallet from = Wallets[number % Wallets.Length];
        byte[] data = kind switch
        {
            "token transfers" => [0xa9, 0x05, 0x9c, 0xbb, .. new byte[12], .. Somebody(random), .. new byte[28], .. Random(random, 4)],
            "random data" => Random(random, random.Next(400)),
            "repeated data" => [.. Enumerable.Repeat((byte[])[1, 2, 3, 4, 5, 6, 7, 8], 100).SelectMany(piece => piece)],
            "zeros" => new byte[10_000],
            _ => [],
        };
        return from.Sign(new TransactionFields
        {
            ChainId = Wallet.ChainId,
            Nonce = (ulong)(number / Wallets.Length),
            MaxPriorityFeePerGas = 1_000_000,
            MaxFeePerGas = 20_000_000_000,
            GasLimit = 100_000,
            To = kind == "transfers" ? new Address(Somebody(random)) : Wallet.Somebody,
            Value = kind == "transfers" ? 1_000_000_000UL + (ulong)random.Next(1_000_000) : 0,
            Data = data,
        });
    }

    private static byte[] Somebody(Random random) => Wallets[random.Next(Wallets.Length)].Address.ToArray();

    private static byte[] Random(Random random, int length)
    {
        byte[] bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }
}
