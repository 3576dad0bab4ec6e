using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Blocks;

namespace Cloud.Execution.Tests.Blocks;

public sealed class LogFilterTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_search_finds_what_a_plain_reading_of_the_filter_finds()
    {
        int found = 0;
        for (int round = 0; round < 2_000; round++)
        {
            ImmutableArray<Receipt> receipts = Some(4, AnyReceipt);
            LogFilter filter = LogFilter.All with
            {
                Addresses = Some(3, AnyAddress),
                Topics = Some(3, () => Some(3, AnyTopic)),
            };
            int first = _random.Next(3);
            (Log, int, int)[] expected =
            [
                .. receipts.SelectMany(static (receipt, at) => receipt.Logs.Select(log => (Log: log, At: at)))
                    .Select(static (one, index) => (one.Log, one.At, index))
                    .Where(one => one.At >= first && IsWanted(filter, one.Log)),
            ];

            Assert.Equal(expected, filter.Search(receipts, first));
            Assert.True(expected.Length == 0 || filter.MayMatch(Bloom.Of(receipts)));
            found += expected.Length;
        }

        Assert.True(found > 10_000);
    }

    private static bool IsWanted(LogFilter filter, Log log) =>
        (filter.Addresses.IsEmpty || filter.Addresses.Contains(log.Address))
        && filter.Topics.Length <= log.Topics.Length
        && filter.Topics.Zip(log.Topics).All(static pair => pair.First.IsEmpty || pair.First.Contains(pair.Second));

    private ImmutableArray<T> Some<T>(int most, Func<T> make) =>
        [.. Enumerable.Range(0, _random.Next(most + 1)).Select(_ => make())];

    private Address AnyAddress() => Address.Parse($"0x{_random.Next(4):x40}");

    private Hash256 AnyTopic() => Hash256.Parse($"0x{_random.Next(4):x64}");

    /// <summary>Its logs have one address, so that its bloom rules some filters out.</summary>
    private Receipt AnyReceipt()
    {
        Address address = AnyAddress();
        return new Receipt
        {
            Type = TransactionType.DynamicFee,
            Succeeded = true,
            CumulativeGasUsed = 0,
            Logs = Some(120, () => new Log(address, Some(Log.MaxTopics, AnyTopic), Bytes.Empty)),
        };
    }
}
