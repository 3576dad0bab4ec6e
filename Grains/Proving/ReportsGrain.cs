using Cloud.Grains.Interfaces.Proving;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;

namespace Cloud.Grains.Proving;

/// <summary>Collects reports in its silo's book. It stores nothing, because provers and silos repeat them.</summary>
internal sealed class ReportsGrain(ReportBook book) : Grain, IReportsGrain
{
    public Task<ReportSource[]> Exchange(ReportSource[] reports)
    {
        book.Merge(reports);
        return Task.FromResult(book.Sources);
    }
}
