using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.Publishing;

/// <summary>A node whose caller may die before and after each transaction that it sends. Questions change nothing, so dying at one is dying at the next step.</summary>
internal sealed class CrashingRpc(IJsonRpc inner, KillSwitch kill) : IJsonRpc
{
    public string Endpoint => inner.Endpoint;

    public void Distrust() => inner.Distrust();

    public Task TellOthersAsync(
        string method, IEnumerable<JsonArray> calls, CancellationToken cancellationToken = default) =>
        inner.TellOthersAsync(method, calls, cancellationToken);

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        if (method != "eth_sendRawTransaction")
        {
            return await inner.CallAsync(method, parameters, cancellationToken);
        }

        kill.Step();
        Task<JsonElement> call = inner.CallAsync(method, parameters, cancellationToken);
        _ = await call.FailureAsync();
        kill.Step();
        return await call;
    }
}
