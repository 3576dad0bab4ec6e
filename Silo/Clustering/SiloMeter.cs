using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Clustering;

/// <summary>The meter that the committee, the cluster and the links to peers share.</summary>
internal static class SiloMeter
{
    /// <summary>Null in a host without metrics.</summary>
    internal static Meter? Of(IServiceProvider services) =>
        services.GetService<IMeterFactory>()?.Create("PreconfCloud.Silo");
}
