using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Hosting;

namespace Cloud.Host.Tests;

/// <summary>An L1 endpoint that fails the requests which a test chooses.</summary>
internal sealed class RefusingRpc(Uri address) : IJsonRpc, IDisposable
{
    private readonly FailoverJsonRpc _inner = HostL1.Connect([address]);

    public string Endpoint => _inner.Endpoint;

    /// <summary>Gives a request's failure, or null to pass it on.</summary>
    public Func<string, JsonArray, L1Failure?> Before { get; set; } = static (_, _) => null;

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
        Before(method, parameters) is { } failure
            ? throw new L1Exception(failure)
            : await _inner.CallAsync(method, parameters, cancellationToken);

    public void Dispose() => _inner.Dispose();
}
