using Cloud.Protocol.Messages;

namespace Cloud.Grains.Interfaces.Proving;

/// <summary>Spreads the provers' reports over a cluster. Its key is the rollup's contract.</summary>
[Alias("IReportsGrain")]
internal interface IReportsGrain : IGrainWithStringKey
{
    /// <summary>Takes the reports of the caller's silo, and gives the newest of all silos.</summary>
    [Alias("Exchange")]
    Task<ReportSource[]> Exchange(ReportSource[] reports);
}
