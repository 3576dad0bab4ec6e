using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Testing;
using Cloud.Testing.Load;

namespace Cloud.Bench.Economics;

/// <summary>What the senders of a cell send.</summary>
/// <param name="Name">For the report.</param>
/// <param name="Setup">The transactions of the first chunks, before the load.</param>
/// <param name="Next">The transaction at a place in a chunk, both counted from 0: chunk, then place.</param>
internal sealed record TrafficMix(string Name, DemoCall[][] Setup, Func<int, int, DemoCall> Next)
{
    private const int BulkBytes = 16_384;
    private const int SmallBytes = 32;

    /// <summary>Shares of zeros in bulk data. With 23 % a compressed byte is cheapest (EIP-7623).</summary>
    private static readonly double[] Zeros = [0, 0.23, 0.75, 0.97];

    /// <summary>The senders of bulk data, the others, and the owner of the contracts.</summary>
    public static TestAccount[] Accounts { get; } = [.. Enumerable.Range(0, 25).Select(TestAccount.Of)];

    public static TrafficMix Transfers { get; } =
        new("transfers", [], static (_, place) => new(SenderAt(place), AnyAccount(), [], IntrinsicGas.Base));

    /// <summary>Each chunk has one large transaction, whose sender pays for next to nothing but its bytes.</summary>
    public static TrafficMix Calldata { get; } = new("calldata", [], static (chunk, place) => place == 0
        ? new(Accounts[chunk % Zeros.Length], AnyAccount(), DataOf(BulkBytes, Zeros[chunk % Zeros.Length]), 1_000_000)
        : new(SenderAt(place), AnyAccount(), DataOf(SmallBytes, 0), 30_000));

    private static TestAccount[] Senders => Accounts[Zeros.Length..^1];

    /// <summary>Swaps through Uniswap V2's router.</summary>
    /// <exception cref="GoalMissedException">Its artifacts are not installed.</exception>
    public static TrafficMix LoadSwaps()
    {
        DemoContracts uniswap = DemoContracts.TryLoad(Accounts[^1], Senders)
            ?? throw new GoalMissedException("Uniswap's artifacts are missing. Run npm ci in bench/uniswap.");

        // The traders' approvals need the owner's contracts, so they come a chunk later.
        DemoCall[][] setup =
            [.. uniswap.Setup.GroupBy(static call => call.From == Accounts[^1], static (_, calls) => calls.ToArray())];
        return new TrafficMix("swaps", setup, (chunk, place) =>
        {
            TestAccount trader = SenderAt(place);
            UInt256 amount = 1_000_000_000 + (ulong)Random.Shared.Next();
            return new(trader, uniswap.Router, uniswap.SwapData(chunk % 2 == 0, amount, trader.Address), 250_000);
        });
    }

    private static TestAccount SenderAt(int place) => Senders[place % Senders.Length];

    /// <summary>A new address, which does not compress.</summary>
    private static Address AnyAccount() => new(DataOf(20, 0));

    private static byte[] DataOf(int length, double zeros)
    {
        byte[] data = new byte[length];
        for (int i = 0; i < length; i++)
        {
            data[i] = Random.Shared.NextDouble() < zeros ? (byte)0 : (byte)Random.Shared.Next(1, 256);
        }

        return data;
    }
}
