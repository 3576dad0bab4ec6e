using Cloud.Explorer.Otterscan;
using Cloud.Explorer.Simulation;
using Cloud.Explorer.Tracing;
using Cloud.Gateway;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer;

/// <summary>Gives the gateway this project's methods, once a host has added it as a service.</summary>
internal sealed class ExplorerModule(
    ChainReader chain, CallMethods calls, CallGate gate, AddressIndexer indexer, RpcOptions options) : IGatewayModule
{
    /// <inheritdoc/>
    public IEnumerable<RpcMethod> Methods()
    {
        TraceMethods traces = new(chain, calls, gate, options);
        return
        [
            .. traces.All(),
            .. new SimulateMethods(chain, gate, options).All(),
            .. new OtterscanMethods(chain, traces, indexer, gate).All(),
            .. new TokenMethods(chain, indexer).All(),
        ];
    }
}
