namespace Cloud.Bench.Economics;

/// <summary>Runs <see cref="QuietCell"/> alone.</summary>
public sealed class QuietSubject : ISubject
{
    public string Name => "quiet";

    public string Summary => "what L1 costs a rollup with one transaction a minute; exit code 1 above 0.02 ETH a day";

    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        if (!await QuietCell.RunAsync(bench, cancellation) && !bench.IsShort)
        {
            throw new GoalMissedException("A quiet day costs more than 0.02 ETH.");
        }
    }
}
