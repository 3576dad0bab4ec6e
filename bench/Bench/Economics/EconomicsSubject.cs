namespace Cloud.Bench.Economics;

/// <summary>Whether base fees pay for L1: rollups at 50 tx/s without tips, on anvil.</summary>
public sealed class EconomicsSubject : ISubject
{
    private const ulong Gwei = 1_000_000_000;

    private static readonly PriceScenario[] Scenarios =
    [
        new("0.1 gwei", Gwei / 10), new("1 gwei", Gwei), new("10 gwei", 10 * Gwei), new("spike", Gwei, Spike: 100),
    ];

    private static readonly PriceScenario BlobSpike = new("blob spike", Gwei, Spike: 100, IsOfBlobs: true);

    public string Name => "economics";

    public string Summary =>
        "income against L1's cost at 50 tx/s, at three prices and in a spike; exit code 1 at a loss";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(bench);
        TrafficMix[] mixes = [TrafficMix.Transfers, TrafficMix.LoadSwaps(), TrafficMix.Calldata];
        EconomicsCell[] cells =
        [
            .. Scenarios.SelectMany(_ => mixes, static (scenario, mix) => new EconomicsCell(scenario, mix)),
            new(BlobSpike, TrafficMix.Calldata),
            new(Scenarios[1], TrafficMix.Transfers, isShared: true),
            new(Scenarios[1], TrafficMix.Transfers, isShared: true, rate: 150),
        ];
        EconomicsCell[] chosen = [.. cells.Where(cell => cell.Name.Contains(bench.Cell, StringComparison.Ordinal))];
        if (chosen.Length == 0)
        {
            string names = string.Join("; ", cells.Select(static cell => cell.Name));
            throw new GoalMissedException($"No cell's name contains '{bench.Cell}'. The cells: {names}.");
        }

        List<string> losses = [];
        foreach (EconomicsCell cell in chosen)
        {
            EconomicsCell.Outcome outcome = await cell.RunAsync(cancellation);
            Report(cell.Name, "gwei: income, cost", outcome.Income, outcome.Cost);
            Report($"{cell.Name}, worst sender", "gwei: paid, its data's cost", outcome.WorstPaid, outcome.WorstCost);
            outcome.Parties.ForEach(
                one => Report($"{cell.Name}, {one.Name}", "gwei: share, cost", one.Share, one.Cost));
        }

        if (losses.Count > 0)
        {
            throw new GoalMissedException($"L1 cost more than was paid: {string.Join("; ", losses)}.");
        }

        void Report(string name, string unit, double paid, double cost)
        {
            bench.AddHigherIsBetter(name, unit, paid / Gwei, cost / Gwei);
            if (paid < cost)
            {
                losses.Add(name);
            }
        }
    }
}
