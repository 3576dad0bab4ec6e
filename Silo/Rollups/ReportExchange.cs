using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Proving;
using Cloud.Settlement.Proving;

namespace Cloud.Silo.Rollups;

/// <summary>Shares the provers' reports in a cluster, because a load balancer gives each to one gateway.</summary>
internal sealed class ReportExchange(
    ReportBook book, ProvingMonitor monitor, RollupGrains grains, TimeSpan interval, TimeProvider time) : IDutyService
{
    public IEnumerable<DutyLoop> Loops() => [DutyLoop.Every("share-reports", interval, time, StepAsync)];

    private async Task StepAsync(CancellationToken token)
    {
        if (monitor.Present?.Terms.Set.SecondCount > 0)
        {
            IReportsGrain all = grains.Factory.GetGrain<IReportsGrain>(GrainKeys.Of(grains.Rollup));
            book.Merge(await all.Exchange(book.Sources).WaitAsync(token).ConfigureAwait(false));
        }
    }
}
