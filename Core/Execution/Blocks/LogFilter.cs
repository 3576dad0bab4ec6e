using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Blocks;

namespace Cloud.Execution.Blocks;

/// <summary>Which logs to find, with the meaning that eth_getLogs gives to addresses and topics.</summary>
/// <param name="Addresses">Contracts, any of them; empty for all.</param>
/// <param name="Topics">For each place of a topic, the values that it may have; an empty place takes any.</param>
public sealed record LogFilter(ImmutableArray<Address> Addresses, ImmutableArray<ImmutableArray<Hash256>> Topics)
{
    // With fewer logs, looking at each costs less than testing a long filter against their bloom.
    private const int LogsWorthBloom = 64;

    // An item in its array, its set and the list of bloom bits.
    private const int BytesPerItem = 96;

    private readonly Choice<Address> _addresses = new(Addresses);
    private readonly Choice<Hash256>[] _topics = ChoicesOf(Topics);

    /// <summary>Finds every log.</summary>
    public static LogFilter All { get; } = new([], []);

    /// <summary>Contracts, any of them; empty for all.</summary>
    public ImmutableArray<Address> Addresses { get => _addresses.Values; init => _addresses = new(value); }

    /// <summary>The values of each place. A log with fewer topics than places does not match.</summary>
    public ImmutableArray<ImmutableArray<Hash256>> Topics
    {
        get => [.. _topics.Select(static place => place.Values)];
        init => _topics = ChoicesOf(value);
    }

    /// <summary>About the bytes of memory that its items take.</summary>
    internal long Bytes => BytesPerItem * (Addresses.Length + _topics.Sum(static place => (long)place.Values.Length));

    /// <summary>Whether a log is to be found. The time does not depend on the number of items.</summary>
    /// <param name="log">The log.</param>
    /// <returns>True where address and topics match.</returns>
    public bool Matches(Log log)
    {
        if (_topics.Length > log.Topics.Length || !_addresses.Takes(log.Address))
        {
            return false;
        }

        for (int i = 0; i < _topics.Length; i++)
        {
            if (!_topics[i].Takes(log.Topics[i]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether a block or a receipt may have a log that is to be found.</summary>
    /// <param name="bloom">Its filter.</param>
    /// <returns>False where it certainly has none.</returns>
    public bool MayMatch(Bloom bloom) => _addresses.MayBeIn(bloom) && _topics.All(place => place.MayBeIn(bloom));

    /// <summary>Whether a receipt has a log that is to be found.</summary>
    internal bool Matches(Receipt receipt) => LogsOf(receipt).Any(Matches);

    /// <summary>The logs to be found among a block's receipts, from a transaction on.</summary>
    /// <returns>Each with the index of its transaction, and its own index in the block.</returns>
    internal IEnumerable<(Log Log, int Transaction, int Index)> Search(ImmutableArray<Receipt> receipts, int first = 0)
    {
        for (int i = 0, before = 0; i < receipts.Length; before += receipts[i++].LogCount)
        {
            ImmutableArray<Log> logs = i < first ? [] : LogsOf(receipts[i]);
            for (int j = 0; j < logs.Length; j++)
            {
                if (Matches(logs[j]))
                {
                    yield return (logs[j], i, before + j);
                }
            }
        }
    }

    private static Choice<Hash256>[] ChoicesOf(ImmutableArray<ImmutableArray<Hash256>> topics) =>
        [.. topics.Select(static place => new Choice<Hash256>(place))];

    private ImmutableArray<Log> LogsOf(Receipt receipt) =>
        receipt.LogCount < LogsWorthBloom || MayMatch(receipt.Bloom) ? receipt.Logs : [];

    /// <summary>The values that an address or a topic may have; none stands for any.</summary>
    private sealed class Choice<T>(ImmutableArray<T> values)
        where T : unmanaged
    {
        private readonly HashSet<T> _set = [.. values];
        private BloomBits[]? _bits;

        public ImmutableArray<T> Values => values;

        public bool Takes(T value) => values.IsEmpty || _set.Contains(value);

        public bool MayBeIn(Bloom bloom)
        {
            _bits ??= [.. _set.Select(static one => BloomBits.Of(MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in one))))];
            foreach (BloomBits bits in _bits)
            {
                if (bloom.Has(bits))
                {
                    return true;
                }
            }

            return values.IsEmpty;
        }
    }
}
