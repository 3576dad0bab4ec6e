using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Bench.Settlement;

/// <summary>The gas of the measured transactions under Amsterdam, from a replay of anvil's chain.</summary>
internal sealed class AmsterdamGas
{
    private readonly Dictionary<Hash256, string> _names = [];

    /// <summary>Names a transaction for the report. Those of one name are reported as their mean.</summary>
    /// <returns>Its gas under Osaka.</returns>
    internal ulong Add(string name, L1Receipt receipt)
    {
        _names[receipt.TransactionHash] = name;
        return receipt.GasUsed;
    }

    /// <summary>Replays the chain and reports.</summary>
    /// <param name="bench">Takes the figures.</param>
    /// <param name="anvil">Where the chain is.</param>
    /// <param name="creation">The last transaction that deploys a contract of the rollup.</param>
    /// <param name="cancellation">Ends it.</param>
    internal async Task ReportAsync(BenchRun bench, Uri anvil, Hash256 creation, CancellationToken cancellation)
    {
        if (AmsterdamReplay.Missing is { } missing)
        {
            Console.Error.WriteLine($"gas under Amsterdam is left out: {missing}");
            return;
        }

        ImmutableArray<AmsterdamReplay.Replayed> replayed =
            await AmsterdamReplay.RunAsync(anvil, new Dictionary<Hash256, ulong>(), cancellation).ConfigureAwait(false);
        if (replayed.FirstOrDefault(transaction => transaction.Error is not null) is { } failed)
        {
            throw new InvalidOperationException($"Transaction {failed.Hash} failed under Amsterdam: {failed.Error}.");
        }

        ImmutableArray<AmsterdamReplay.Replayed> contracts =
            replayed[..(replayed.IndexOf(replayed.First(transaction => transaction.Hash == creation)) + 1)];
        bench.AddLowerIsBetter("deployment of all contracts", "gas", contracts.Sum(one => (double)one.OsakaGas));
        bench.AddLowerIsBetter("the largest of them", "gas", contracts.Max(one => one.OsakaGas));
        bench.AddLowerIsBetter("Amsterdam: deployment of all contracts", "gas", contracts.Sum(one => (double)one.Gas));
        bench.AddLowerIsBetter("Amsterdam: the largest of them", "gas", contracts.Max(one => one.Gas));
        foreach (IGrouping<string, AmsterdamReplay.Replayed> kind in
            replayed.Where(one => _names.ContainsKey(one.Hash)).GroupBy(one => _names[one.Hash]))
        {
            bench.AddLowerIsBetter($"Amsterdam: {kind.Key}", "gas", kind.Average(one => (double)one.Gas));
        }
    }
}
