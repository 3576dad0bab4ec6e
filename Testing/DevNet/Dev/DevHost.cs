using Cloud.Silo.Hosting;

namespace Cloud.Testing.Dev;

/// <summary>A started node, and what ends it, in that order.</summary>
internal sealed record DevHost(RollupHost Host, IAsyncDisposable[] Parts)
{
    internal static async Task<DevHost> StartAsync(RollupHostOptions options, CancellationToken token)
    {
        RollupHost host = await RollupHost.StartAsync(options, token);
        return new DevHost(host, [host]);
    }
}
