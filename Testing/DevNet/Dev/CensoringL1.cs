using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;
using Cloud.Testing.L1;

namespace Cloud.Testing.Dev;

/// <summary>The node's way to its L1, which takes no blobs while a test holds a transaction below that.</summary>
internal sealed class CensoringL1(DevNetL1 l1, Func<bool> isCensoring) : IJsonRpc
{
    private const string BlobTransaction = "0x03";

    public string Endpoint => l1.Chain.Rpc.Endpoint;

    public Task<JsonElement> CallAsync(string method, JsonArray parameters, CancellationToken cancellationToken) =>
        method == "eth_sendRawTransaction"
        && $"{parameters[0]}".StartsWith(BlobTransaction, StringComparison.Ordinal) && isCensoring()
            ? Task.FromException<JsonElement>(new L1Exception(new L1Failure.Unavailable("A test holds checkpoints.")))
            : l1.Chain.Rpc.CallAsync(method, parameters, cancellationToken);
}
