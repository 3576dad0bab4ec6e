using Cloud.Grains.Interfaces.Proving;
using Cloud.Settlement.Proving;

namespace Cloud.Grains.Proving;

/// <summary>Collects reports in its silo's book. It stores nothing, because provers and silos repeat them.</summary>
internal sealed class ReportsGrain(ReportBook book) : Grain, IReportsGrain
{
    public Task<(string Text, byte[] Signature, DateTimeOffset ReceivedAt)[]> Exchange(
        (string Text, byte[] Signature, DateTimeOffset ReceivedAt)[] reports)
    {
        book.Merge(reports);
        return Task.FromResult(book.Sources);
    }
}
