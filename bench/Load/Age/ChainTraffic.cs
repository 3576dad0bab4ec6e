using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Abi;
using Cloud.Protocol.Deposits;
using Cloud.Testing;

namespace Cloud.Load.Age;

/// <summary>The transactions of a made chain. Each block ends with one that emits a log.</summary>
/// <param name="size">The chain.</param>
/// <param name="chainId">Its id.</param>
internal sealed class ChainTraffic(ChainSize size, ulong chainId)
{
    /// <summary>The block that begins with the withdrawal.</summary>
    internal const ulong WithdrawalBlock = 10;

    /// <summary>A log's topic is its block's number modulo this.</summary>
    internal const int Topics = 100;

    /// <summary>Their gas stays below half of a block's, so that the base fee does not rise.</summary>
    internal const int AccountsPerBlock = 10 * AccountsPerTransaction;

    private const int AccountsPerTransaction = 400;
    private const ulong FirstAccount = 1UL << 40;

    // log1(number, topic: number % 100)
    private const string LoggerCode = "0x435f526064430660205fa1";

    // for (a = calldata[0]; a < calldata[1]; a++) call(a, value: 1)
    private const string SpreaderCode = "0x5f355b5f5f5f5f6001855ff150600101806020351160025700";

    internal static readonly Address Spreader = Address.Parse(new string('b', 40));
    private static readonly Address Depositor = Address.Parse(new string('e', 40));
    private static readonly UInt256 Funds = UInt256.Parse("1000000000000000000000000");
    private static readonly byte[] Key = Hex.Decode(TestAccount.Of(1).PrivateKey);

    private ulong _nonce;

    /// <summary>Sends all transactions of the made blocks. It has ether on L1 too.</summary>
    internal static TestAccount User { get; } = TestAccount.Of(1);

    /// <summary>Senders of the measured load.</summary>
    internal static ImmutableArray<TestAccount> Crowd { get; } = [.. Enumerable.Range(10, 100).Select(TestAccount.Of)];

    internal static Address Logger { get; } = Address.Parse(new string('a', 40));

    /// <summary>Gets the withdrawal on L1, and has nothing else.</summary>
    internal static Address Receiver { get; } = Address.Parse(new string('c', 40));

    /// <summary>Wei of each deposit, and of the withdrawal.</summary>
    internal static UInt256 Amount { get; } = 1_000_000_000_000_000;

    internal static ImmutableArray<GenesisAccount> Accounts =>
    [
        .. Crowd.Add(User).Select(static user => new GenesisAccount(user.Address, Funds)),
        new(Logger, default, 1, Bytes.FromHex(LoggerCode)),
        new(Spreader, Funds, 1, Bytes.FromHex(SpreaderCode)),
    ];

    /// <summary>The block after the last one that creates accounts. A node's history of states follows it.</summary>
    internal ulong TailStart => (ulong)(size.Blocks - Math.Min(10_000, size.Blocks / 4));

    /// <summary>The first block that creates accounts. It is late, since a small trie makes blocks cheaper.</summary>
    internal ulong BulkStart => TailStart - (ulong)((size.Accounts + AccountsPerBlock - 1) / AccountsPerBlock);

    internal static Inbox InboxOf(ChainSize size) => Enumerable.Range(1, size.Deposits).Aggregate(
        Inbox.Empty,
        static (inbox, index) =>
            inbox.Add(new InboxMessage((ulong)index, Depositor, Depositor, Amount, 21_000, default)));

    /// <summary>The user's transactions in the next block.</summary>
    internal IEnumerable<Transaction> Next(ulong block)
    {
        if (block == WithdrawalBlock)
        {
            yield return Sign(Withdrawal.MessagePasser, 200_000, Withdrawal.Initiate(Receiver, 100_000, []), Amount);
        }

        if (block >= BulkStart && block < TailStart)
        {
            ulong first = FirstAccount + ((block - BulkStart) * AccountsPerBlock);
            ulong end = Math.Min(first + AccountsPerBlock, FirstAccount + (ulong)size.Accounts);
            for (; first < end; first += AccountsPerTransaction)
            {
                byte[] range = new AbiTuple().Add(first).Add(Math.Min(end, first + AccountsPerTransaction)).Encode();
                yield return Sign(Spreader, 16_000_000, range, default);
            }
        }

        yield return Sign(Logger, 30_000, default, default);
    }

    private Transaction Sign(Address to, ulong gas, Bytes data, UInt256 value) => new TransactionFields
    {
        Type = TransactionType.DynamicFee,
        ChainId = chainId,
        Nonce = _nonce++,
        GasLimit = gas,
        MaxFeePerGas = 10_000_000_000,
        To = to,
        Value = value,
        Data = data,
    }.Sign(Key);
}
